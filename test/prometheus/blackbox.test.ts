// level: slow
// Runs the same checks with vedette and with Prometheus's blackbox exporter, against servers on loopback. docs/reference/checks.md lists the differences.
// needs: blackbox-exporter
import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { createNodeProbe } from '../../src/actors/transports/probes/node-probe.ts';
import { parseCheck, type ServiceCheck } from '../../src/core/features/checks/check.ts';
import type { ProbeResult } from '../../src/core/features/checks/probe.ts';
import { parseTarget } from '../../src/core/features/checks/target.ts';
import { closedPort, inDays, issue, startDns, startRaw, startSecureSite, startSite } from '../support/probe-servers.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

const directory = tempDirectory('blackbox');
const root = await issue('root', { days: 1000 });
const caFile = join(directory, 'ca.pem');
const configFile = join(directory, 'blackbox.yml');
writeFileSync(caFile, root.cert);
writeFileSync(configFile, 'modules: {}\n');

const exporter = `127.0.0.1:${await closedPort()}`;
const child = spawn(
  process.env['VEDETTE_BLACKBOX_EXPORTER'] ?? 'prometheus-blackbox-exporter',
  [`--config.file=${configFile}`, `--web.listen-address=${exporter}`],
  { stdio: 'ignore', env: { PATH: process.env['PATH'] } },
);
process.on('exit', () => child.kill('SIGKILL'));
await until(
  'the exporter is ready',
  async () => (await fetch(`http://${exporter}/-/healthy`).catch(() => null)) !== null,
);
test.after(() => void child.kill());

const probe = createNodeProbe();
const local = (port: number, scheme = 'http') => `${scheme}://127.0.0.1:${port}`;
const site = local(await startSite());
const other = local(await startSite());
const hosts = ['127.0.0.1'];
const secure = async (options: Parameters<typeof issue>[1]) => startSecureSite(await issue('shop', options));
const text = (expected: string) => ({ expect: { text: expected } });

/** The target and the module with which the exporter does what the check does. */
function translate({ url, timeoutMs, expect, headers, insecure }: ServiceCheck): readonly [string, object] {
  const target = parseTarget(url);
  const common = { preferred_ip_protocol: 'ip4', tls_config: { ca_file: caFile, insecure_skip_verify: insecure } };
  const module = (prober: string, fields: object) => ({
    ...{ prober, timeout: `${timeoutMs}ms` },
    [prober]: { ...common, ...fields },
  });
  const patterns = expect.text === '' ? [] : [`\\Q${expect.text}\\E`];
  if (target.protocol === 'dns') {
    const rules = { validate_answer_rrs: { fail_if_none_matches_regexp: patterns } };
    return [new URL(url).host, module('dns', { query_name: target.name, query_type: target.type, ...rules })];
  }
  if (!target.protocol.startsWith('http'))
    return [new URL(url).host, module('tcp', { tls: target.protocol === 'tls' })];
  const follows = !expect.status.map(Number).some((status) => status >= 300 && status < 400);
  const http = { headers, valid_status_codes: expect.status, fail_if_body_not_matches_regexp: patterns };
  return [url, module('http', { ...http, follow_redirects: follows })];
}

interface Both {
  readonly ours: ProbeResult;
  readonly theirs: Pick<ProbeResult, 'up' | 'certificateEndMs'> & { readonly waitMs: number };
}

async function both(url: string, more: object = {}): Promise<Both> {
  const trust = /^(?:http|tls)/.test(url) && { ca: root.cert };
  const check = parseCheck({ url, timeout: '5s', ...trust, ...more }) as ServiceCheck;
  const [target, module] = translate(check);
  writeFileSync(configFile, JSON.stringify({ modules: { check: module } }));
  const reloaded = await fetch(`http://${exporter}/-/reload`, { method: 'POST' });
  assert.ok(reloaded.ok, await reloaded.text());
  const page = await (
    await fetch(`http://${exporter}/probe?${new URLSearchParams({ module: 'check', target })}`)
  ).text();
  const valueOf = (series: string) => Number(page.split(`\n${series} `)[1]?.split('\n')[0]);
  assert.ok([0, 1].includes(valueOf('probe_success')), page);
  const theirs = {
    up: valueOf('probe_success') === 1,
    certificateEndMs: valueOf('probe_ssl_earliest_cert_expiry') * 1000 || null,
    waitMs: valueOf('probe_http_duration_seconds{phase="processing"}') * 1000,
  };
  return { ours: await probe(check, new AbortController().signal), theirs };
}

type Case = readonly [isUp: boolean, url: string, more?: object];

async function assertAgree(cases: readonly Case[]): Promise<void> {
  for (const [isUp, url, more] of cases) {
    const { ours, theirs } = await both(url, more);
    assert.deepEqual([ours.up, theirs.up], [isUp, isUp], `${url} ${JSON.stringify(more)}: ${ours.reason}`);
    if (isUp) assert.equal(ours.certificateEndMs, theirs.certificateEndMs, url);
  }
}

test('both agree about HTTP', async () => {
  const login = site.replace('//', '//ops:p%40ss@');
  const soon = { timeout: '300ms' };
  await assertAgree([
    ...[200, 204, 299].map((status): Case => [true, `${site}/status?${status}`]),
    ...[300, 304, 401, 404, 500, 502].map((status): Case => [false, `${site}/status?${status}`]),
    [true, `${site}/status?401`, { expect: { status: [401, 403] } }],
    [false, site, { expect: { status: 401 } }],
    [true, site, text('Grüße aus Köln')],
    [true, `${site}/bytes`, text('Grüße aus Köln')],
    [false, site, text('Bonn')],
    [true, `${site}/hops?10`, text('Köln')],
    [false, `${site}/hops?21`],
    [false, `${site}/moved`],
    [true, `${site}/moved`, { expect: { status: 302 } }],
    [true, `${site}/cookie`],
    [false, `${site}/moved?${other}/status?503`],
    [true, `${login}/echo`, { headers: { 'X-Key': 'k1' }, ...text(`Basic ${btoa('ops:p@ss')} k1`) }],
    [true, `${site}/echo`, { headers: { Host: 'shop.test' }, ...text('shop.test.') }],
    [true, `${site}/large-headers`],
    [true, local(await startRaw('HTTP/1.0 200 OK\nServer: printer\n\nready')), text('ready')],
    [false, local(await startRaw('SSH-2.0-OpenSSH\r\n'))],
    [false, local(await startRaw(''))],
    [false, `${site}/cut`],
    [false, `${site}/silent`, soon],
    [false, `${site}/stalled`, soon],
    [false, local(await closedPort())],
  ]);
});

test('both count the time of a slow server as waiting', async () => {
  const { ours, theirs } = await both(`${site}/slow?300`);
  for (const waitMs of [ours.phases.wait ?? 0, theirs.waitMs]) assert.ok(waitMs >= 295, `${waitMs} ms`);
});

test('both agree about TCP, TLS and the end of certificates', async () => {
  const expired = await secure({ days: -3, hosts, by: root });
  const ports = [
    [true, await secure({ days: 60, hosts, by: root })],
    [true, await secure({ days: 60, hosts, by: await issue('middle', { days: 20, by: root }) })],
    [false, expired],
    [false, await secure({ days: 60, from: 2, hosts, by: root })],
    [false, await secure({ days: 60, hosts })],
    [false, await secure({ days: 60, hosts: ['else.test'], by: root })],
    [false, await secure({ days: 60, hosts, by: await issue('stranger', { days: 500 }) })],
    [false, await startSite()],
  ] as const;
  await assertAgree([
    ...['https', 'tls'].flatMap((scheme) => ports.map(([isUp, port]): Case => [isUp, local(port, scheme)])),
    [true, local(expired, 'https'), { insecure: true }],
    [false, local(await startRaw(), 'tls'), { timeout: '300ms' }],
    [true, local(await startRaw(), 'tcp')],
    [false, local(await closedPort(), 'tcp')],
  ]);
});

const dns = await startDns({
  'shop.test': { A: ['127.0.0.1'], MX: ['10 mail.shop.test'], TXT: ['v=spf1 -all'] },
  'broken.test': 2,
  'hung.test': 'silent',
});

test('both agree about DNS', async () => {
  const at = `dns://${dns.address}`;
  await assertAgree([
    [true, `${at}/shop.test`],
    [true, `${at}/shop.test`, text('127.0.0.1')],
    [false, `${at}/shop.test`, text('127.0.0.2')],
    [true, `${at}/shop.test?type=MX`, text('10 mail.shop.test.')],
    [true, `${at}/shop.test?type=TXT`, text('v=spf1 -all')],
    [false, `${at}/missing.test`],
    [false, `${at}/broken.test`],
    [false, `${at}/hung.test`, { timeout: '300ms' }],
  ]);
});

test('the intended differences', async () => {
  for (const [isUpForUs, url, more] of [
    [true, `${site}/packed?gzip`, text('Köln')],
    [true, `${site}/latin1`, text('Köln')],
    [true, `${site}/hops?20`, {}],
    [true, `${site}/endless`, { timeout: '1s' }],
    [false, `${site}/moved?${other}/echo`, { headers: { 'X-Key': 'k1' }, ...text('k1') }],
    [false, `dns://${dns.address}/shop.test?type=AAAA`, {}],
  ] as const) {
    const { ours, theirs } = await both(url, more);
    assert.deepEqual([ours.up, theirs.up], [isUpForUs, !isUpForUs], url);
  }
  const ends = ({ ours, theirs }: Both) => [ours.certificateEndMs, theirs.certificateEndMs];
  assert.deepEqual(ends(await both(local(await secure({ days: -3, hosts, by: root }), 'https'))), [inDays(-3), null]);
  const [first, last] = [await secure({ days: 5, hosts, by: root }), await secure({ days: 60, hosts, by: root })];
  assert.deepEqual(ends(await both(`${local(first, 'https')}/moved?${local(last, 'https')}/`)), [
    inDays(5),
    inDays(60),
  ]);
  const outlasting = await secure({ days: 2000, hosts, by: root });
  assert.deepEqual(ends(await both(local(outlasting, 'tls'))), [inDays(1000), inDays(2000)]);
});

test.run();
