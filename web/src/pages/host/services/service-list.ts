// The services that have charts on the page of a host. The charts themselves are loaded on demand.

export const SERVICES = [
  { name: 'postgresql', title: 'PostgreSQL', prefix: 'pg_' },
  { name: 'mysql', title: 'MySQL', prefix: 'mysql_' },
  { name: 'redis', title: 'Redis', prefix: 'redis_' },
  { name: 'nginx', title: 'nginx', prefix: 'nginx_' },
] as const;

export type Service = (typeof SERVICES)[number];

export const isOfService = (metric: string): boolean => SERVICES.some(({ prefix }) => metric.startsWith(prefix));
