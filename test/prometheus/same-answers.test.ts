// level: slow
// Sends the same samples to Prometheus and to a cluster, and compares what they answer to the same queries.
// needs: prometheus
// watchdog: 300s
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { type Answer, ask, difference, samplesOf } from './answers.ts';
import { grafanaRequests, type GrafanaRequest } from './grafana-requests.ts';
import { customRequest, exponentialRequest, HISTOGRAM_QUERIES } from './histograms.ts';
import { QUERIES } from './queries.ts';
import { LAST_MS, RULES, startPrometheus, store } from './reference.ts';

const test = suite('the same answers as Prometheus');
const program = fileURLToPath(new URL('bin/vedette.mjs', packageRoot));

let cluster: ClusterProcess;
let reference: Awaited<ReturnType<typeof startPrometheus>>;

/** @param selector selects the series of the request. */
async function storeInBoth(selector: string, body?: Uint8Array<ArrayBuffer>, version?: 2): Promise<void> {
  await store(`${reference.url}/api/v1/write`, body, version);
  await store(`http://${cluster.http[0]}/prometheus/api/v1/write`, body, version);
  // A follower may answer, and it applies the samples a moment after their acknowledgement.
  const newest = { query: selector, time: String(LAST_MS / 1000) };
  const expected = await ask(reference.url, 'query', newest);
  for (const address of cluster.http) {
    const problem = async () => difference(expected, await ask(`http://${address}/prometheus`, 'query', newest));
    await until(`${address} has the samples`, async () => (await problem()) === '').catch(async () =>
      assert.is(await problem(), '', selector),
    );
  }
}

test.before(async () => {
  [cluster, reference] = await Promise.all([startCluster(), startPrometheus()]);
  // The alert begins to fire while the queries are compared.
  const rules = join(tempDirectory('rules'), 'rules.yml');
  writeFileSync(rules, RULES);
  execFileSync(process.execPath, [program, 'alerts', 'apply', rules, '--brokers', cluster.brokers.join()]);
  await storeInBoth('{job="test"}');
});
test.after(async () => {
  reference.process.kill();
  await cluster.stop();
});

/** Asks each query for one moment and for a range. @param check returns what is wrong with the answer of Prometheus, or ''. */
async function differencesOf(
  queries: readonly string[],
  check: (expected: Answer) => string = () => '',
): Promise<string> {
  const last = LAST_MS / 1000;
  // At every third step, samples lie on the edges of ranges.
  const range = { start: String(last - 20 * 60), end: String(last), step: '50' };
  const problems: string[] = [];
  for (const query of queries)
    for (const [path, times] of [
      ['query', { time: String(last + 11) }],
      ['query_range', range],
    ] as const) {
      if (path === 'query_range' && (query.startsWith('"') || query.endsWith(']'))) continue;
      const [expected, actual] = await Promise.all(
        [reference.url, `${cluster.url}/prometheus`].map((url) => ask(url, path, { query, ...times })),
      );
      assert.ok(expected !== undefined && actual !== undefined);
      const problem = check(expected) || difference(expected, actual);
      if (problem !== '') problems.push(`${path} ${query}: ${problem} ${actual.error ?? ''}`);
    }
  return problems.join('\n');
}

test(`${QUERIES.length} queries, each for one moment and for a range`, async () => {
  assert.is(await differencesOf(QUERIES), '');
});

/** Two empty answers would be equal, too. */
function lackOf(expected: Answer): string {
  const values = [...samplesOf(expected).values()];
  const isUseful = expected.error === undefined && values.length > 0 && !values.includes('NaN');
  return isUseful ? '' : `Prometheus has no result, or NaN ${expected.error ?? ''}`;
}

test(`${HISTOGRAM_QUERIES.length} queries about native histograms`, async () => {
  await storeInBoth('{job=~"native|classic|both"}', exponentialRequest());
  await storeInBoth('{job="custom"}', customRequest(), 2);
  assert.is(await differencesOf(HISTOGRAM_QUERIES, lackOf), '');
});

/** Returns a copy with sorted fields and series, because their order does not matter. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) {
    const list = value.map(sorted);
    return list.some((item) => typeof item === 'object' && !Array.isArray(item))
      ? list.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))
      : list;
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, part]) => [name, sorted(part)] as const)
      .toSorted(),
  );
}

/** Returns the fields and their types. A list is represented by its first item; labels and annotations are just 'map'. */
function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.slice(0, 1).map(shapeOf);
  if (typeof value !== 'object' || value === null) return typeof value;
  const fields = Object.entries(value).map(([name, part]: readonly [string, unknown]) => {
    const isMap = name === 'labels' || name === 'annotations';
    return [name, isMap ? 'map' : shapeOf(part)] as const;
  });
  return Object.fromEntries(fields.toSorted());
}

async function send(url: string, { method, path, query, form }: GrafanaRequest) {
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded', 'User-Agent': 'Grafana/12.0.0' };
  const response = await fetch(`${url}/api/v1/${path}?${new URLSearchParams(query)}`, {
    method,
    ...(method === 'POST' ? { headers, body: new URLSearchParams(form).toString() } : {}),
  });
  const type = response.headers.get('content-type')?.split(';')[0] ?? '';
  // Grafana ignores the body of a response with status 405.
  const body: unknown = response.status === 405 ? null : await response.json();
  return { status: response.status, ...(body === null ? {} : { type, body }) };
}

test('Grafana gets the responses that it gets from Prometheus', async () => {
  const vedette = `${cluster.url}/prometheus`;
  for (const url of [reference.url, vedette])
    await until(`the alert fires at ${url}`, async () => {
      const response = await fetch(`${url}/api/v1/alerts`);
      return (await response.text()).includes('"Hot"');
    });
  const problems: string[] = [];
  for (const request of grafanaRequests(LAST_MS / 1000 + 0.5)) {
    const [expected, actual] = await Promise.all([reference.url, vedette].map((url) => send(url, request)));
    const view = request.compare === 'data' ? sorted : shapeOf;
    const [expectedText, actualText] = [expected, actual].map((answer) => JSON.stringify(view(answer)));
    if (expectedText !== actualText)
      problems.push(
        `${request.method} ${request.path}:\n  ${expectedText?.slice(0, 2000)}\n  ${actualText?.slice(0, 2000)}`,
      );
  }
  assert.is(problems.join('\n'), '');
});

test.run();
