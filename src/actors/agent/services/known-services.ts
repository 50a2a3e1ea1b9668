// The services that an agent knows. docs/services.md lists them.
import type { KnownService } from './reader.ts';

/** Debian calls redis_exporter prometheus-redis-exporter. */
const exporter = (of: string, port: number, more: Partial<KnownService> = {}): KnownService => ({
  name: `${of}_exporter`,
  programs: [`${of}_exporter`, `${of}-exporter`, `prometheus-${of}-exporter`, `${of}-prometheus-exporter`],
  ports: [port],
  ...more,
});

export const KNOWN_SERVICES: readonly KnownService[] = [
  {
    ...{ name: 'postgresql', programs: ['postgres', 'postmaster'], ports: [5432], up: 'pg_up', hasOwnProtocol: true },
    load: async () => (await import('./readers/postgresql.ts')).postgresql,
  },
  {
    ...{
      name: 'redis',
      programs: ['redis-server', 'valkey-server'],
      ports: [6379],
      up: 'redis_up',
      hasOwnProtocol: true,
    },
    load: async () => (await import('./readers/redis.ts')).redis,
  },
  {
    ...{ name: 'nginx', programs: ['nginx', 'openresty'], ports: [80, 443], up: 'nginx_up' },
    load: async () => (await import('./readers/nginx.ts')).nginx,
  },
  {
    name: 'mysql',
    programs: ['mysqld', 'mariadbd'],
    ports: [3306],
    up: 'mysql_up',
    hasOwnProtocol: true,
    load: async () => (await import('./readers/mysql.ts')).mysql,
  },
  exporter('postgres', 9187, { exports: 'postgresql' }),
  exporter('redis', 9121, { exports: 'redis' }),
  exporter('nginx', 9113, { exports: 'nginx' }),
  exporter('haproxy', 9101, { exports: 'haproxy' }),
  exporter('mysqld', 9104, { exports: 'mysql' }),
  exporter('apache', 9117),
  exporter('bind', 9119),
  exporter('elasticsearch', 9114),
  exporter('memcached', 9150),
  exporter('mongodb', 9216),
  exporter('pgbouncer', 9127),
  exporter('php-fpm', 9253),
  exporter('postfix', 9154),
  { name: 'caddy', programs: ['caddy'], ports: [2019] },
  { name: 'coredns', programs: ['coredns'], ports: [9153] },
  { name: 'etcd', programs: ['etcd'], ports: [2381, 2379], setup: '--listen-metrics-urls http://127.0.0.1:2381' },
  {
    ...{ name: 'haproxy', programs: ['haproxy'], ports: [8405] },
    setup:
      'frontend metrics\n  mode http\n  bind 127.0.0.1:8405\n  no log\n  http-request use-service prometheus-exporter if { path /metrics }',
  },
  {
    ...{ name: 'traefik', programs: ['traefik'], ports: [8082] },
    setup: 'entryPoints:\n  metrics:\n    address: 127.0.0.1:8082\nmetrics:\n  prometheus:\n    entryPoint: metrics',
  },
];
