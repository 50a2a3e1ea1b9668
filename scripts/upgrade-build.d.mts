export const RELEASES: ReadonlyMap<string, string>;
export function builtRelease(name: string, options?: { hasAddon?: boolean }): Promise<string>;
