/** These mean another host for each agent. */
export const isLoopback = (name: string): boolean => /^(?:localhost|127\.[\d.]+|::1)$/.test(name);
