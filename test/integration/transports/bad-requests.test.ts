// level: slow
// watchdog: 180s
// Bad requests to a real dashboard and three real brokers. Each gets an answer, and every process lives on.
// FUZZ_SEED chooses other inputs. For more of them, set FUZZ_INPUTS, and run this file by itself, without the watchdog.
import { status } from '@grpc/grpc-js';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { METHODS } from '../../../src/actors/base/api/grpc-methods.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { clusterParsers, sendRequest } from '../../fuzz/cluster-parsers.ts';
import { inputOf, inputText, problemWith } from '../../fuzz/fuzz.ts';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { callBroker } from '../../support/grpc-call.ts';
import { until } from '../../support/until.ts';

const test = suite('bad requests to real processes');
const INPUTS = Number(process.env['FUZZ_INPUTS'] ?? 400);
const SEED = Number(process.env['FUZZ_SEED'] ?? 0);
const { WriteFormat, WriteRequest } = vedette.v1;

let cluster: ClusterProcess;
let fuzzer: ReturnType<typeof clusterParsers>;

test.before(async () => {
  cluster = await startCluster(['--hosts', '1']);
  fuzzer = clusterParsers(cluster);
});
test.after(async () => {
  fuzzer.client.close();
  await cluster.stop();
});

async function assertRefused(request: string, reason: RegExp): Promise<void> {
  const { status, text = '' } = (await sendRequest(cluster.url, request)) ?? {};
  assert.is(status, 400, `${request}: ${status} ${text}`);
  assert.match(text, reason);
}

test('a body whose error quotes half an emoji is refused, through the dashboard and over gRPC', async () => {
  for (const body of ['{"a": 😀}', '{"a": NaN, "b": "😀😀😀"}', '{"a": NaN, "bb": "😀😀😀"}']) {
    await assertRefused(`POST /otlp/v1/metrics ${body}`, /is not an ExportMetricsServiceRequest/);
    const request = WriteRequest.encode({ format: WriteFormat.OTLP_JSON, body: Buffer.from(body) }).finish();
    assert.is((await callBroker(fuzzer.client, METHODS.write.path, [request])).code, status.INVALID_ARGUMENT);
  }
});

test('half an emoji in a short text is stored or refused, and the log stays readable', async () => {
  const half = '😀'.slice(0, 1);
  async function send(head: string, body: object): Promise<void> {
    const answer = await sendRequest(cluster.url, `${head} ${JSON.stringify(body)}`);
    assert.ok(answer?.status === 200 || answer?.status === 400, `${head}: ${answer?.status} ${answer?.text}`);
    assert.not.match(answer?.text ?? '', /INTERNAL|UNAVAILABLE|deserializing/);
  }
  await send('POST /api/v1/query/batch', { requests: [{ hostId: 'web-1', metrics: [half] }] });
  await send('POST /api/v1/pull', { op: 'subscribe', id: 'a', kind: 'topk', metric: 'a', labels: { a: half } });
  const attributes = ['host.name', 'a'].map((key) => ({ key, value: { stringValue: key === 'a' ? half : 'web-9' } }));
  const dataPoints = [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1, attributes }];
  const scopeMetrics = [{ metrics: [{ name: 'a', unit: half, gauge: { dataPoints } }] }];
  await send('POST /otlp/v1/metrics', { resourceMetrics: [{ resource: { attributes }, scopeMetrics }] });
  await send('PUT /api/v1/alerts/rules/half', { promql: 'vector(1) > 0', for: '0s', message: half });
  const find = async () =>
    ((await cluster.json('/api/v1/alerts')) as Json<'AlertList'>).alerts.find(({ rule }) => rule === 'half');
  await until('the alert is recorded', async () => (await find()) !== undefined, 30_000);
  await send('POST /api/v1/alerts/acknowledge', { id: (await find())?.id, by: half, note: half });
});

test('an object with a field that every object inherits is refused by its name', async () => {
  await assertRefused('PUT /api/v1/alerts/receivers/a {"url":{"toString":1}}', /url\.toString/);
  await assertRefused('POST /api/v1/alerts/drill {"labels":{"__proto__":"a"}}', /labels\.__proto__/);
});

test("the fuzzer's inputs are answered or refused", async () => {
  const problems: string[] = [];
  for (const parser of fuzzer.parsers) {
    const inputs = parser.name.includes('through') ? INPUTS : INPUTS / 10;
    for (let number = 0; number < inputs && problems.length < 20; number++) {
      const input = inputOf(parser, SEED, number);
      const problem = await problemWith(parser, input);
      if (problem !== null) problems.push(`${parser.name}: ${inputText(input)}\n${problem.split('\n')[0]}`);
    }
  }
  assert.is(problems.length, 0, problems.join('\n\n'));
});

test('no process has ended, or has met an unexpected error', () => {
  assert.not.match(cluster.output(), /internal error|\bERROR\b/, cluster.output());
});

test.run();
