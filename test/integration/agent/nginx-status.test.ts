// If curl can read the page `stub_status` of a real nginx, so can the agent.
// level: slow
// needs: nginx curl
import { strict as assert } from 'node:assert';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { KNOWN_SERVICES } from '../../../src/actors/agent/watch/services/known-services.ts';
import { rememberedIn } from '../../../src/actors/agent/watch/services/remembered.ts';
import { RunningService } from '../../../src/actors/agent/watch/services/running-service.ts';
import { watchServices } from '../../../src/actors/agent/watch/services/watch-services.ts';
import { fetchPage } from '../../../src/actors/transports/fetch-page.ts';
import { openLocalSocket } from '../../../src/actors/transports/host/local-socket.ts';
import type { HostService } from '../../../src/core/data/model/host-service.ts';
import { isLoopbackHost } from '../../../src/core/host/services/listeners.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const PLAIN = (await freePortBase(2)) + 1;
const SECURE = PLAIN + 1;
const home = tempDirectory('nginx');
const PAGE = 'location /s { stub_status; }';
const TLS = `ssl_certificate ${home}/crt; ssl_certificate_key ${home}/key;`;
const OTHER = `server { listen ${PLAIN} default_server; return 404; }`;
const KEY = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -keyout key -out crt';
execFileSync('openssl', KEY.split(' '), { cwd: home, stdio: 'ignore' });
mkdirSync(`${home}/sites/shop`, { recursive: true });
writeFileSync(`${home}/sites/shop/1.conf`, `server { listen ${PLAIN}; ${PAGE} }`);

/** Starts nginx, and returns what the agent says about it after its first try. @param curl the words with which curl reads the page. */
async function outcomeOf(servers: string, curl?: string): Promise<HostService> {
  const file = `${home}/nginx.conf`;
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${home}/${kind};`,
  );
  const main = `daemon off; pid ${home}/pid; error_log stderr emerg; events {}`;
  writeFileSync(file, `${main} http { access_log off; ${paths.join(' ')} ${servers} }`);
  const nginx = spawn(process.env['VEDETTE_NGINX'] ?? '/usr/sbin/nginx', ['-c', file], { stdio: 'inherit' });
  await until('nginx listens', () => existsSync(`${home}/pid`));
  const directory = tempDirectory('services');
  const ports = { clock: createRealClock(), warn() {}, intervalMs: 1_000 };
  const remembered = rememberedIn(directory);
  const own = {
    ...ports,
    root: '',
    inspector: createInspector(ports),
    hostId: 'web',
    user: 'me',
    directory,
    remembered,
    fetchPage,
    connect: openLocalSocket,
  };
  let running: RunningService | undefined;
  const services = watchServices({
    ...ports,
    root: '',
    services: KNOWN_SERVICES.filter(({ name }) => name === 'nginx').map((known) => ({
      ...known,
      // The host may run other servers, which this test must leave alone.
      async load() {
        const reader = await (known.load?.() ?? Promise.reject(new Error('no reader')));
        return {
          ...reader,
          find: (all, ...rest) =>
            reader.find(
              all.filter(({ pid }) => pid === nginx.pid),
              ...rest,
            ),
        };
      },
    })),
    settings: [],
    isOwnHost: isLoopbackHost,
    consent: {},
    reading: { remembered, start: (plan, changed) => (running = new RunningService(plan, { ...own, changed })) },
  });
  try {
    if (curl !== undefined)
      assert.match(
        execFileSync('curl', ['-sk', '--noproxy', '*', ...curl.split(' ')]).toString(),
        /^Active connections/,
      );
    await until('the agent has tried', () => running?.shown.state === 'read' || running?.shown.reason !== undefined);
    return (running as RunningService).shown;
  } finally {
    services.stop();
    nginx.kill();
    await once(nginx, 'exit');
  }
}

const named = (name: string, port: number, scheme = 'http') =>
  `--resolve ${name}:${port}:127.0.0.1 ${scheme}://${name}:${port}/s`;

const READABLE: Readonly<Record<string, readonly [servers: string, curl: string]>> = {
  "certbot's layout": [
    `server { listen ${PLAIN}; server_name a.test; return 301 https://a.test; ${PAGE} }
     server { listen ${SECURE} ssl; server_name a.test; ${TLS} ${PAGE} }`,
    named('a.test', SECURE, 'https'),
  ],
  'a default server that rejects handshakes': [
    `server { listen ${SECURE} ssl default_server; ssl_reject_handshake on; }
     server { listen ${SECURE} ssl; server_name a.test; ${TLS} ${PAGE} }`,
    named('a.test', SECURE, 'https'),
  ],
  'a port whose TLS another server turns on': [
    `${TLS} server { listen ${SECURE} ssl; } server { listen ${SECURE}; server_name a.test; ${PAGE} }`,
    named('a.test', SECURE, 'https'),
  ],
  'a first name that redirects': [
    `server { listen ${PLAIN}; server_name a.test b.test; if ($host = a.test) { return 301 /; } ${PAGE} }`,
    named('b.test', PLAIN),
  ],
  'a name with a wildcard': [
    `${OTHER} server { listen ${PLAIN}; server_name *.a.test; ${PAGE} }`,
    named('b.a.test', PLAIN),
  ],
  'a name that is a pattern': [
    `${OTHER} server { listen ${PLAIN}; server_name ~^(?<sub>[a-z]+)\\d*\\.a\\.test$; ${PAGE} }`,
    named('b.a.test', PLAIN),
  ],
  'a location that is a pattern': [
    `server { listen ${PLAIN}; location ~* ^/(nginx|basic)[_-]status/?$ { stub_status; } }`,
    `127.0.0.1:${PLAIN}/basic_status`,
  ],
  'a location with rare characters': [
    `server { listen ${PLAIN}; location "/~ops/état nginx" { stub_status; } }`,
    `127.0.0.1:${PLAIN}/~ops/%C3%A9tat%20nginx`,
  ],
  'a page without a location': [`server { listen ${PLAIN}; stub_status; }`, `127.0.0.1:${PLAIN}`],
  'a first page that is forbidden': [
    `server { listen ${PLAIN}; location /a { stub_status; deny all; } ${PAGE} }`,
    `127.0.0.1:${PLAIN}/s`,
  ],
  'an address on a port that is open on all': [
    `${OTHER} server { listen 127.0.0.2:${PLAIN}; ${PAGE} }`,
    `127.0.0.2:${PLAIN}/s`,
  ],
  'a Unix socket': [`${OTHER} server { listen unix:${home}/socket; ${PAGE} }`, `--unix-socket ${home}/socket a/s`],
  'an include with several wildcards': ['include sites/*/[0-9].conf;', `127.0.0.1:${PLAIN}/s`],
};

for (const [name, [servers, curl]] of Object.entries(READABLE))
  test(`the agent reads the page behind ${name}`, async () => {
    const { state, reason } = await outcomeOf(servers, curl);
    assert.deepEqual([state, reason], ['read', undefined]);
  });

test('a page that it cannot read has its cause, and a remedy', async () => {
  for (const [servers, cause] of [
    [`server { listen ${PLAIN} proxy_protocol; ${PAGE} }`, /needs proxy_protocol/],
    [`server { listen ${SECURE} ssl; ssl_reject_handshake on; ${PAGE} }`, /unrecognized name/],
    [`server { listen ${PLAIN}; location /s { stub_status; deny all; } }`, /\/s answers with HTTP 403/],
  ] as const) {
    const { state, reason = '', remedy = '' } = await outcomeOf(servers);
    assert.match(`${state} ${reason}`, new RegExp(`^refused .*${cause.source}`));
    assert.match(remedy, /vedette_status/);
  }
});

test.run();
