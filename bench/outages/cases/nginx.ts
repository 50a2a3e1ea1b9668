// Each case has its own nginx, with its own configuration and its own unit.
import { type Case, type Host, type Thing, together, withCheck } from '../case.ts';
import {
  application,
  breakProgram,
  connect,
  connects,
  failsWith,
  file,
  get,
  holdConnections,
  NO_ANSWER,
  signalUnit,
  startUnit,
} from '../scripts.ts';

const unitOf = (port: number) => `nginx-${port}`;
const configOf = (port: number) => `/etc/nginx/${port}.conf`;
const includedBy = (port: number) => `/etc/nginx/${port}.d`;
const workerOf = (port: number) => `$(pgrep -P $(cat /run/nginx-${port}.pid))`;
/** A slow client has not finished its request. */
const HALF_A_REQUEST = 'GET / HTTP/1.1\r\nHost: shop\r\n';
const REFUSED = /Empty reply|reset by peer|Broken pipe|no answer in time/;

interface Settings {
  readonly main?: string;
  readonly connections?: number;
  readonly server?: string;
  readonly location?: string;
  readonly lacksStatus?: boolean;
}

export function nginxServer(port: number, settings: Settings = {}): Thing {
  const { main = '', connections = 768, server = '', location = 'return 200 Basket;' } = settings;
  const status = settings.lacksStatus ? '' : 'location = /status { stub_status; }';
  const config = `user www-data; pid /run/nginx-${port}.pid; error_log /var/log/nginx/${port}.log; ${main}
events { worker_connections ${connections}; }
http {
  access_log off;
  server { listen ${port}; ${server} location / { ${location} } ${status} }
  include ${includedBy(port)}/*.conf;
}`;
  const nginx = `/usr/sbin/nginx -c ${configOf(port)}`;
  const unit = ['Type=forking', `PIDFile=/run/nginx-${port}.pid`, `ExecStartPre=${nginx} -t -q`, `ExecStart=${nginx}`];
  const works = get(`http://127.0.0.1:${port}/`);
  return {
    names: { port: [`${port}`], unit: [`${unitOf(port)}.service`] },
    setUp: `mkdir -m 755 ${includedBy(port)}\n${file(configOf(port), config)}\n${startUnit(unitOf(port), [...unit, `ExecReload=${nginx} -s reload`])}`,
    works,
    client: works,
  };
}

const checked = (thing: Thing, name: string) =>
  withCheck(thing, name, { url: `http://nginx:${thing.names.port?.[0]}/` });

const OUTAGES: readonly Case[] = [
  {
    name: 'nginx-restart-with-typo',
    kind: 'dead',
    ...checked(nginxServer(80), 'home'),
    cause: `echo 'gzip onn;' >>${configOf(80)}\n${failsWith(`systemctl restart ${unitOf(80)}`, 'failed')}`,
    symptom: /Couldn't connect/,
  },
  {
    name: 'nginx-frozen',
    kind: 'stuck',
    ...nginxServer(8101),
    cause: signalUnit(unitOf(8101), 'STOP'),
    symptom: NO_ANSWER,
  },
  {
    name: 'nginx-slow-clients',
    kind: 'full',
    ...nginxServer(8102, { connections: 32, server: 'client_header_timeout 1h;' }),
    cause: holdConnections(8102, 34, HALF_A_REQUEST),
    symptom: REFUSED,
  },
  {
    name: 'nginx-out-of-files',
    kind: 'full',
    ...nginxServer(8103, { main: 'worker_rlimit_nofile 40;', server: 'client_header_timeout 1h;' }),
    cause: holdConnections(8103, 45, HALF_A_REQUEST),
    symptom: REFUSED,
  },
  {
    name: 'nginx-upstream-crashes',
    kind: 'dead',
    ...checked(
      together(
        nginxServer(8104, { location: 'proxy_pass http://127.0.0.1:8105;' }),
        application('storefront', 8105, 'die "out of memory\\n"'),
      ),
      'store',
    ),
    cause: `${breakProgram('storefront')}; curl -s 127.0.0.1:8104`,
    symptom: /502/,
  },
  {
    name: 'nginx-upstream-stopped-without-status',
    kind: 'dead',
    ...together(
      nginxServer(8106, { location: 'proxy_pass http://127.0.0.1:8107;', lacksStatus: true }),
      application('kiosk', 8107, ''),
    ),
    cause: 'systemctl stop kiosk',
    symptom: /502/,
  },
];

const HARMLESS: readonly Case[] = [
  {
    name: 'nginx-reloads-and-restart',
    kind: 'harmless',
    ...checked(nginxServer(8120), 'blog'),
    cause: `for action in reload reload reload restart; do
  before=${workerOf(8120)}; systemctl $action ${unitOf(8120)}; sleep 15; [ "${workerOf(8120)}" != "$before" ]
done`,
  },
  {
    name: 'nginx-many-visitors',
    kind: 'harmless',
    ...nginxServer(8121),
    cause: `${holdConnections(8121, 300, `${HALF_A_REQUEST}\r\n`)}; sleep 10
curl -s 127.0.0.1:8121/status | grep 'Active connections: 3[0-9][0-9]'`,
  },
  {
    name: 'nginx-gets-connected',
    kind: 'harmless',
    ...nginxServer(8122, { lacksStatus: true }),
    cause: `cd ${includedBy(8122)}; echo 'gzip onn;' >typo.conf
${failsWith(connect('nginx:8122 --yes'), 'is removed again')}
rm typo.conf; [ -z "$(ls)" ]
${connects('nginx:8122')}`,
  },
];

export const nginx: Host = { name: 'nginx', cases: [...OUTAGES, ...HARMLESS] };
