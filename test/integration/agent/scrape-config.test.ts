// level: slow
// --scrape-config with real files and sockets. Docker, DNS, the proxy and the server of tokens are mocks of this test.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { test } from 'uvu';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import type { ScrapedTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import { fetchPage } from '../../../src/actors/transports/fetch-page.ts';
import { nodeConfigFiles, resolveDns } from '../../../src/actors/transports/scrape-world.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { closedPort, issue, startDns } from '../../support/probe-servers.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const directory = tempDirectory('scrape-config');
const write = (name: string, content: string | Buffer) => {
  writeFileSync(`${directory}/${name}`, content);
  return `${directory}/${name}`;
};

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const dns = await startDns({
  '_web._tcp.corp.test': { SRV: ['0 0 9100 web-1.corp.test'] },
  'db.test': { A: ['10.0.0.1'], AAAA: ['0'.repeat(31) + '1'] },
  'bad.test': 2,
});

/** Finds the targets of these jobs, and scrapes none. */
async function targetsOf(jobs: Record<string, object>, count = Object.keys(jobs).length) {
  const path = write(
    'jobs.yml',
    JSON.stringify({ scrape_configs: Object.entries(jobs).map(([job_name, job]) => ({ job_name, ...job })) }),
  );
  let targets: readonly ScrapedTarget[] = [];
  const config = watchConfig(
    {
      ...{
        path,
        version: 2,
        environment: {},
        clock: createRealClock(),
        say() {},
        warn() {},
        files: nodeConfigFiles,
        fetchPage,
      },
      resolveDns: (name, type) =>
        resolveDns(name, type, { server: dns.address, settings: 'search corp.test\noptions ndots:2' }),
    },
    (found) => (targets = found),
  );
  await until('the targets are found', () => targets.length === count).finally(() => config.stop());
  return targets;
}

test('a job logs in, trusts and connects as its settings say', async () => {
  const root = await issue('root', { days: 10 });
  const [own, client] = [
    await issue('shop', { days: 5, hosts: ['shop.test'], by: root }),
    await issue('agent', { days: 5, by: root }),
  ];
  const echo: RequestListener = ({ url, headers, socket }, response) => {
    const tls =
      'getProtocol' in socket
        ? [(socket as TLSSocket).getProtocol(), (socket as TLSSocket).getPeerCertificate().subject?.CN]
        : [];
    response.end([url, headers.authorization, headers['x-team'], ...tls].filter(Boolean).join(' '));
  };
  const plain = await listen(createServer(echo));
  const secure = await listen(
    createSecureServer({ cert: own.cert, key: own.key, requestCert: true, rejectUnauthorized: false }, echo),
  );
  const tunnels: unknown[] = [];
  const proxy = await listen(
    createServer(echo).on('connect', ({ url, headers }, socket) => {
      tunnels.push(`${url} ${String(headers['x-pass'])}`);
      const far = connect(Number(secure.split(':')[1]), '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
      socket
        .on('error', () => {})
        .pipe(far.on('error', () => {}))
        .pipe(socket);
    }),
  );
  const tokens = await listen(
    createServer((request, response) => {
      void text(request).then((form) =>
        response.writeHead(form.includes('client_secret=s') ? 200 : 401).end(JSON.stringify({ access_token: form })),
      );
    }),
  );
  const at = (address: string) => ({ static_configs: [{ targets: [address] }] });
  const trust = { ca_file: write('ca.pem', root.cert), server_name: 'shop.test' };
  const https = (tls_config: object) => ({ ...at(secure), scheme: 'https', tls_config });
  const cases: Record<string, [object, RegExp]> = {
    bearer: [
      {
        ...at(plain),
        bearer_token_file: write('token', 'abc\r\n'),
        http_headers: { 'X-Team': { values: ['a'], files: ['token'] } },
      },
      /^\/metrics Bearer abc a, abc$/,
    ],
    missing: [{ ...at(plain), bearer_token_file: 'none' }, /none does not exist$/],
    oauth2: [
      {
        ...at(plain),
        oauth2: { client_id: 'i', client_secret: 's', scopes: ['a', 'b'], token_url: `http://${tokens}/` },
      },
      /Bearer grant_type=client_credentials&scope=a\+b&client_id=i/,
    ],
    untrusted: [https({}), /certificate/],
    misnamed: [https({ ca_file: 'ca.pem' }), /altnames/],
    insecure: [https({ insecure_skip_verify: true, max_version: 'TLS12' }), /^\/metrics TLSv1.2$/],
    client: [
      https({ ...trust, cert: client.cert, key_file: write('key.pem', client.key) }),
      /^\/metrics TLSv1.3 agent$/,
    ],
    proxied: [{ ...at('far.test:1'), proxy_url: `http://${proxy}` }, /^http:\/\/far.test:1\/metrics$/],
    tunnel: [
      { ...https(trust), ...at('far.test:2'), proxy_url: `http://${proxy}`, proxy_connect_header: { 'x-pass': ['p'] } },
      /^\/metrics TLSv1.3$/,
    ],
    socks: [{ ...at(plain), proxy_url: `socks5://${proxy}` }, /^proxy_url is supported only/],
  };
  for (const { job, read } of await targetsOf(
    Object.fromEntries(Object.entries(cases).map(([name, [job]]) => [name, job])),
  ))
    assert.match(
      await text(read(() => null, new AbortController().signal)).catch(describeError),
      cases[job]?.[1] ?? /no case/,
      job,
    );
  assert.deepEqual(tunnels, ['far.test:2 p']);
});

test('a redirect keeps the login on the same host, unless it leaves HTTPS; otherwise the error says so', async () => {
  const { cert, key } = await issue('server', { days: 1, hosts: ['127.0.0.1'] });
  const serve: RequestListener = ({ url = '', headers }, response) => {
    const to = new URLSearchParams(url.split('?')[1]).get('to');
    if (to !== null) response.writeHead(302, { location: to }).end();
    else response.writeHead(headers.authorization === 'Bearer t' ? 200 : 401).end('in');
  };
  const plain = await listen(createServer(serve));
  const otherPort = await listen(createServer(serve));
  const secure = await listen(createSecureServer({ cert, key }, serve));
  const job = (scheme: string, address: string, to: string) => ({
    scheme,
    static_configs: [{ targets: [address] }],
    params: { to: [to] },
    bearer_token: 't',
    tls_config: { insecure_skip_verify: true },
  });
  const otherHost = `http://${otherPort.replace('127.0.0.1', 'localhost')}`;
  const targets = await targetsOf({
    port: job('http', plain, `http://${otherPort}`),
    up: job('http', plain, `https://${secure}`),
    down: job('https', secure, `http://${plain}`),
    host: job('http', plain, otherHost),
  });
  const { signal } = new AbortController();
  const answers = targets.map(({ read }) => text(read(() => null, signal)).catch(describeError));
  const refusal = (origin: string) => `HTTP 401 after a redirect to ${origin}, which does not get the login`;
  assert.deepEqual(await Promise.all(answers), ['in', 'in', refusal(`http://${plain}`), refusal(otherHost)]);
  const ofFlag = text(fetchPage(`http://me:secret@${plain}/?to=http://${otherPort}`, signal));
  assert.equal(await ofFlag.catch(describeError), refusal(`http://${otherPort}`));
});

test('targets are found in DNS, and at the socket of Docker', async () => {
  const asked: string[] = [];
  const container = { Id: 'c', Names: ['/web'], NetworkSettings: { Networks: { web: { IPAddress: '172.18.0.2' } } } };
  const docker = createServer(({ url = '' }, response) => {
    asked.push(decodeURIComponent(url));
    response.end(JSON.stringify(url.startsWith('/containers') ? [container] : []));
  });
  await once(docker.listen(`${directory}/docker.sock`).unref(), 'listening');
  const jobs = {
    dns: {
      dns_sd_configs: [
        { names: ['_web._tcp', 'none.test', 'bad.test'] },
        ...['A', 'AAAA'].map((type) => ({ names: ['db.test.'], type, port: 5 })),
      ],
    },
    docker: {
      docker_sd_configs: [
        { host: `unix://${directory}/docker.sock`, filters: [{ name: 'label', values: ['scrape'] }] },
      ],
    },
  };
  const targets = await targetsOf(jobs, 4);
  assert.deepEqual(
    targets.map(({ url, isLoopback }) => `${url} ${isLoopback}`),
    [
      'http://web-1.corp.test:9100/metrics false',
      'http://10.0.0.1:5/metrics false',
      'http://[::1]:5/metrics true',
      'http://172.18.0.2:80/metrics true',
    ],
  );
  assert.equal(targets[0]?.discoveredLabels['__meta_dns_srv_record_target'], 'web-1.corp.test.');
  assert.deepEqual(asked, ['/containers/json?filters={"label":["scrape"]}', '/networks']);
});

test('with --scrape-config-may-fail, an agent starts with a broken file, and scrapes once it is repaired', async () => {
  let isScraped = false;
  const target = await listen(createServer((_, response) => response.end(`scraped ${Number((isScraped = true))}\n`)));
  const agent = startVedette(
    ...['agent', '--brokers', `127.0.0.1:${await closedPort()}`, '--data', `${directory}/lenient`],
    ...['--scrape-config', write('lenient.yml', 'global:\n  interval: 1s'), '--scrape-config-may-fail'],
  );
  const said = [/agent \S+ ready/, /lenient.yml:2: Prometheus has no field "interval"/];
  await until('the agent runs, and names the error', () => said.every((words) => words.test(agent.output())));
  write(
    'lenient.yml',
    `scrape_configs: [{ job_name: a, scrape_interval: 200ms, static_configs: [{ targets: ["${target}"] }] }]`,
  );
  agent.child.kill('SIGHUP');
  await until('the target is scraped', () => isScraped);
  agent.child.kill('SIGTERM');
  assert.equal(await agent.closed, 0);
});

test('an agent does not start with a broken file, and after SIGHUP it goes on with the changed one', async () => {
  const paths = new Set<string | undefined>();
  const target = await listen(createServer(({ url }, response) => response.end(`paths ${paths.add(url).size}\n`)));
  const file = (path: string) =>
    `scrape_configs:\r\n- { job_name: a, scrape_interval: 200ms, metrics_path: ${path}, static_configs: [{ targets: ["${target}"] }] }\r\n`;
  const flags = [
    '--brokers',
    `127.0.0.1:${await closedPort()}`,
    '--data',
    `${directory}/agent`,
    '--scrape-config',
    write('agent.yml', 'global:\n  interval: 1s'),
  ];
  const refused = startVedette('agent', ...flags);
  assert.notEqual(await refused.closed, 0);
  assert.match(refused.output(), /agent.yml:2: Prometheus has no field "interval"/);
  write('agent.yml', Buffer.from(`\ufeff${file('/one')}`, 'utf16le'));
  const agent = startVedette('agent', ...flags);
  await until('the target is scraped', () => paths.has('/one'));
  write('agent.yml', file('/two'));
  agent.child.kill('SIGHUP');
  await until('the new path is scraped', () => paths.has('/two'));
  agent.child.kill('SIGTERM');
  assert.equal(await agent.closed, 0);
});

test('check names what will not work, prints the next commands, and connects to nothing', async () => {
  let requests = 0;
  const server = await listen(createServer((_, response) => response.end(String(requests++))));
  write('my.rules', 'groups:\n- name: a\n  rules:\n  - { alert: Down, expr: up == 0 }\n');
  const good = `rule_files: ["*.rules"]
alerting: { alertmanagers: [{ static_configs: [{ targets: ["${server}"] }] }] }
scrape_configs:
- job_name: a
  static_configs: [{ targets: ["${server}"] }]
  http_sd_configs: [{ url: "http://${server}/" }]\n`;
  const passed = startVedette('prometheus', 'check', write('good.yml', good));
  const failed = startVedette(
    'prometheus',
    'check',
    write('consul.yml', `${good}  consul_sd_configs: [{ server: "${server}" }]\n`),
    '--json',
  );
  assert.deepEqual([await passed.closed, await failed.closed, requests], [0, 1, 0], passed.output());
  assert.ok(passed.output().includes(`vedette alerts apply ${directory}/my.rules\n`), passed.output());
  const { receivers, problems } = parseRuleFile(
    /echo '(.*)' \| sudo vedette alerts apply -/.exec(passed.output())?.[1] ?? '',
    '-',
  );
  assert.deepEqual([problems, [...receivers.values()]], [[], [{ url: `http://${server}/api/v2/alerts` }]]);
  const { jobs, unsupported } = JSON.parse(failed.output()) as {
    jobs: { targets: number }[];
    unsupported: { line: number }[];
  };
  assert.deepEqual([jobs.map(({ targets }) => targets), unsupported.map(({ line }) => line)], [[1], [7]]);
});

test('check fails if it cannot find the files that are named, and its verdict lists them', async () => {
  const path = write(
    'container.yml',
    `rule_files: [none/rules/*.yml]
scrape_configs: [{ job_name: a, file_sd_configs: [{ files: [none/*.json] }], bearer_token_file: none/token }]`,
  );
  const { closed, output } = startVedette('prometheus', 'check', path);
  assert.equal(await closed, 1, output());
  const verdict = output().trimEnd().split('\n\n').at(-1) ?? '';
  for (const name of ['rules/*.yml', '*.json', 'token'])
    assert.ok(verdict.includes(`${directory}/none/${name}`), verdict);
});

test('check names the flags that replace node_exporter, for its job and for the rules that read it', async () => {
  write('load.rules', 'groups: [{ name: a, rules: [{ alert: Busy, expr: node_load1 > 2 }] }]');
  const text =
    'rule_files: [load.rules]\nscrape_configs: [{ job_name: a, static_configs: [{ targets: [web-1:9100] }] }]';
  const { closed, output } = startVedette('prometheus', 'check', write('node.yml', text));
  assert.equal(await closed, 0, output());
  assert.match(output(), /job a seems to scrape node_exporter.* --node-metrics-listen/);
  assert.match(output(), /such as node_load1, with --node-metrics/);
});

test('check prints the flag for a file of Prometheus 3, and does not approve it for version 2', async () => {
  const path = write('three.yml', 'scrape_configs: [{ job_name: a, fallback_scrape_protocol: PrometheusText0.0.4 }]');
  const found = startVedette('prometheus', 'check', path);
  const given = startVedette('prometheus', 'check', path, '--prometheus-version', '2');
  assert.deepEqual([await found.closed, await given.closed], [0, 1], given.output());
  assert.ok(found.output().includes(`--scrape-config ${path} --prometheus-version 3\n`), found.output());
});

test('check leads from write_relabel_configs to the filter of the brokers', async () => {
  const path = write(
    'onwards.yml',
    `remote_write:
- url: http://me:hunter2@other.test/write
  write_relabel_configs: [{ source_labels: [job], regex: public, action: keep }]`,
  );
  const { closed, output } = startVedette('prometheus', 'check', path);
  assert.equal(await closed, 1);
  assert.ok(output().includes(`--remote-write URL --remote-write-filter ${path}`), output());
  assert.doesNotMatch(output(), /hunter2/);
});

test.run();
