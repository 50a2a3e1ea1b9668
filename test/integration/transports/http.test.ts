// The HTTP server on a real socket: routes, errors, files, compression.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { reply, type Route } from '../../../src/actors/base/api/http-route.ts';
import { createSampleIntake } from '../../../src/actors/storage/protocols/sample-intake.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { ReportingHosts } from '../../../src/core/data/protocols/reporting-hosts.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { protocolRoutes } from '../../../src/actors/storage/protocols/protocol-routes.ts';
import { type HttpServer, startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { openStaticFiles } from '../../../src/actors/transports/http/static-files.ts';
import { invalidArgument, unavailable } from '../../../src/core/base/errors.ts';
import { opentelemetry } from '../../../src/core/data/proto/proto.ts';
import { tempDirectory } from '../../support/temp.ts';

const { Status } = opentelemetry.proto.collector.metrics.v1;

const test = suite<{ server: HttpServer; url: string }>('http');

const ROUTES: Route[] = [
  {
    method: 'GET',
    path: '/api/v1/things/{id}',
    access: 'viewer',
    handle: ({ params, query }) => ({ id: params['id'], n: Number.NaN, q: query.get('q') }),
  },
  { method: 'PUT', path: '/api/v1/things/{id}', access: 'admin', handle: ({ body }) => ({ body }) },
  { method: 'POST', path: '/api/v1/form', access: 'admin', body: 'form', handle: () => ({}) },
  { method: 'GET', path: '/api/v1/large', access: 'viewer', handle: () => ({ text: 'x'.repeat(10_000) }) },
  {
    method: 'GET',
    path: '/api/v1/bad',
    access: 'viewer',
    handle: () => Promise.reject(invalidArgument('start', 'start is not a time')),
  },
  {
    method: 'GET',
    path: '/api/v1/away',
    access: 'viewer',
    handle: () => Promise.reject(unavailable('no quorum', 1_500)),
  },
  {
    method: 'GET',
    path: '/api/v1/broken',
    access: 'viewer',
    handle: () => Promise.reject(new Error('a secret of ours')),
  },
  {
    method: 'GET',
    path: '/metrics',
    access: 'viewer',
    handle: () => reply({ status: 200, contentType: 'text/plain', body: 'up 1\n' }),
  },
  {
    method: 'GET',
    path: '/readyz',
    access: 'anyone',
    whyOpen: 'A probe.',
    handle: () => reply({ status: 503, body: { ready: false } }),
  },
  ...protocolRoutes(
    createSampleIntake({
      sink: {
        acceptedTimes: () => ({ now: 0, pastMaxMs: 0, futureMaxMs: 0 }),
        store: () => Promise.reject(unavailable('no quorum', 1_500)),
      },
      hosts: new ReportingHosts(),
      intern: schemaOf,
      clock: createVirtualClock(),
      random: createRandom('http'),
    }),
  ),
];

test.before(async (context) => {
  // The name of this directory must not affect caching.
  const directory = join(tempDirectory('web'), 'assets');
  mkdirSync(join(directory, 'assets'), { recursive: true });
  writeFileSync(join(directory, 'index.html'), '<!doctype html><title>t</title>');
  writeFileSync(join(directory, 'assets', 'a-123.js'), 'export {};');
  writeFileSync(join(directory, '..', 'outside.txt'), 'not served');
  context.server = await startHttpServer({
    address: '127.0.0.1:0',
    routes: ROUTES,
    files: openStaticFiles(directory, [/^\/$/, /^\/hosts\/[^/]+$/]),
  });
  context.url = `http://127.0.0.1:${context.server.port}`;
});
test.after(({ server }) => new Promise<void>((done) => server.stop(done)));

const json = { 'Content-Type': 'application/json' };
const error = async (response: Response) => ((await response.json()) as { error: object }).error;

test('parameters are percent-decoded; NaN is null; HEAD has no body', async ({ url }) => {
  const response = await fetch(`${url}/api/v1/things/a%2Fb?q=1`);
  assert.equal(await response.json(), { id: 'a/b', n: null, q: '1' });
  const head = await fetch(`${url}/api/v1/things/x`, { method: 'HEAD' });
  assert.is(head.status, 200);
  assert.is(await head.text(), '');
});

test('errors have a code, a message, a field and the matching HTTP status', async ({ url }) => {
  const bad = await fetch(`${url}/api/v1/bad`);
  assert.is(bad.status, 400);
  assert.equal(await error(bad), { code: 'INVALID_ARGUMENT', message: 'start is not a time', field: 'start' });
  const away = await fetch(`${url}/api/v1/away`);
  assert.equal([away.status, away.headers.get('retry-after')], [503, '2']);
  const broken = await fetch(`${url}/api/v1/broken`);
  assert.is(broken.status, 500);
  assert.equal(await error(broken), { code: 'INTERNAL', message: 'internal error' }, 'the cause is not shown');
  assert.is((await fetch(`${url}/api/v1/nothing`)).status, 404);
  const wrong = await fetch(`${url}/api/v1/large`, { method: 'DELETE' });
  assert.equal([wrong.status, wrong.headers.get('allow')], [405, 'GET']);
  assert.is((await fetch(`${url}/api/v1/things/%E0%A4%A`)).status, 400, 'not valid percent-encoded UTF-8');
});

test('an OpenTelemetry Collector gets the reason of an error in the format that it logs', async ({ url }) => {
  const post = (contentType: string, body: string) =>
    fetch(`${url}/otlp/v1/metrics`, { method: 'POST', headers: { 'Content-Type': contentType }, body });
  const away = await post('application/x-protobuf', '');
  assert.equal([away.status, away.headers.get('retry-after')], [503, '2']);
  assert.is(Status.decode(new Uint8Array(await away.arrayBuffer())).message, 'no quorum');
  const wrong = await post('application/json', '[');
  assert.is(wrong.status, 400);
  assert.match(((await wrong.json()) as { message: string }).message, 'not an ExportMetricsServiceRequest');
});

test('samples that can never be taken get a status after which no sender repeats them', async ({ url }) => {
  const post = async (path: string, body: Uint8Array<ArrayBuffer>, headers: Record<string, string> = {}) =>
    (
      await fetch(`${url}${path}`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/x-protobuf', ...headers },
        body,
      })
    ).status;
  const write = '/prometheus/api/v1/write';
  const empty = Uint8Array.of(0);
  assert.is(await post(write, empty, { 'Content-Encoding': 'zstd' }), 415);
  assert.is(
    await post(write, empty, { 'Content-Type': 'application/x-protobuf;proto=io.prometheus.write.v3.Request' }),
    415,
  );
  assert.is(await post(write, Uint8Array.of(2, 4, 0x0a, 9)), 400);
  const claims17MiB = new Uint8Array(900_000);
  claims17MiB.set([0x80, 0x80, 0xc0, 0x08]);
  assert.is(await post(write, claims17MiB), 413);
  assert.is(await post('/otlp/v1/metrics', new Uint8Array(17 << 20)), 413);
  assert.is(await post('/otlp/v1/metrics', empty, { 'Content-Encoding': 'br' }), 415);
});

test('bodies that are not JSON, too large or too deep are refused', async ({ url }) => {
  const put = (body: string) => fetch(`${url}/api/v1/things/x`, { method: 'PUT', headers: json, body });
  assert.equal(await (await put('{"a":1}')).json(), { body: { a: 1 } });
  assert.is((await put('{')).status, 400);
  const deep = await put(`${'['.repeat(200_000)}${']'.repeat(200_000)}`);
  assert.is(deep.status, 400);
  assert.match(await deep.text(), 'nested more than 200 deep');
  assert.is((await put(`"${'x'.repeat(1_100_000)}"`)).status, 413);
  assert.is((await put(`[${'{},'.repeat(200_000)}{}]`)).status, 413);
  const form = new URLSearchParams('a&'.repeat(30_000));
  assert.is((await fetch(`${url}/api/v1/form`, { method: 'POST', body: form })).status, 413);
});

test('large responses are compressed if the client accepts it', async ({ url }) => {
  const response = await fetch(`${url}/api/v1/large`, { headers: { 'accept-encoding': 'gzip' } });
  assert.is(response.headers.get('content-encoding'), 'gzip');
  assert.is(((await response.json()) as { text: string }).text.length, 10_000);
});

test('serves pages and assets, but no files outside their directory', async ({ url }) => {
  const page = await fetch(`${url}/hosts/web-1`);
  assert.match(await page.text(), /<title>t<\/title>/);
  assert.is(page.headers.get('cache-control'), 'no-cache');
  const asset = await fetch(`${url}/assets/a-123.js`);
  assert.match(asset.headers.get('cache-control') ?? '', /immutable/);
  assert.match(asset.headers.get('content-type') ?? '', /javascript/);
  const again = await fetch(`${url}/assets/a-123.js`, {
    headers: { 'if-none-match': asset.headers.get('etag') ?? '' },
  });
  assert.is(again.status, 304);
  for (const path of ['/../outside.txt', '/%2e%2e/outside.txt', '/assets/../../outside.txt', '/no/such/page']) {
    assert.is((await fetch(`${url}${path}`)).status, 404, path);
  }
});

test('for unknown paths, browsers get an error page and programs get JSON', async ({ url }) => {
  const navigation = { headers: { Accept: 'text/html,application/xhtml+xml,*/*;q=0.8' } };
  const page = await fetch(`${url}/hsots`, navigation);
  assert.is(page.status, 404);
  assert.match(await page.text(), '<!doctype html>');
  assert.is((await fetch(`${url}/hosts/web-1`, navigation)).status, 200);
  assert.match(await (await fetch(`${url}/hsots`)).text(), 'NOT_FOUND');
  assert.match(await (await fetch(`${url}/api/v1/hsots`, navigation)).text(), 'NOT_FOUND');
});

test('handlers can return text and other statuses', async ({ url }) => {
  assert.is(await (await fetch(`${url}/metrics`)).text(), 'up 1\n');
  assert.is((await fetch(`${url}/readyz`)).status, 503);
});

test('the error names an address that is already in use', async ({ server }) => {
  await startHttpServer({ address: `127.0.0.1:${server.port}`, routes: [] }).then(
    () => assert.unreachable(),
    (problem: Error) => assert.match(problem.message, `cannot listen on 127.0.0.1:${server.port}: the port is in use`),
  );
});

test.run();
