// Monitors as a backup of Uptime Kuma has them.
const DEFAULTS = {
  active: true,
  parent: null,
  url: 'https://',
  method: 'GET',
  interval: 60,
  retryInterval: 60,
  maxretries: 0,
  timeout: 48,
  maxredirects: 10,
  accepted_statuscodes: ['200-299'],
  ignoreTls: false,
  upsideDown: false,
};

export const kumaMonitors = (...monitors: object[]) =>
  monitors.map((fields, at) => ({ id: at + 1, name: 'A', type: 'http', ...DEFAULTS, ...fields }));

export const KUMA_MONITORS = kumaMonitors(
  { name: 'Shop', type: 'group', active: false },
  {
    name: 'Café page',
    parent: 1,
    type: 'keyword',
    url: 'https://shop.test/',
    keyword: 'Fatal',
    invertKeyword: true,
    ignoreTls: true,
    method: 'POST',
    body: '<a/>',
    httpBodyEncoding: 'xml',
    headers: '{"X-Key": "SECRET"}',
    authMethod: 'basic',
    basic_auth_user: 'ann',
    basic_auth_pass: 'wörd',
    maxretries: 2,
    description: 'Ours',
  },
  { name: 'Backup', type: 'push', interval: 3_600, maxretries: 2, retryInterval: 300 },
  { name: 'Mail', type: 'dns', hostname: 'shop.test', port: 53, dns_resolve_server: '::1', dns_resolve_type: 'MX' },
  { name: 'Redis', type: 'redis' },
);
