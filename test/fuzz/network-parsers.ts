// Parsers of what arrives over the network.
import type { IncomingMessage } from 'node:http';
import { compressSnappy, uncompressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { titleClause } from '../../src/actors/transports/probes/page-title.ts';
import { createAddressTokens } from '../../src/actors/transports/quic/address-tokens.ts';
import type { QuicConnection } from '../../src/actors/transports/quic/quic-connection.ts';
import { ticketIn } from '../../src/actors/transports/quic/tickets.ts';
import { serveSession } from '../../src/actors/transports/quic/webtransport-session.ts';
import { tokenIn } from '../../src/actors/cluster/access/token-header.ts';
import { findToken, hashOf, parseToken } from '../../src/actors/cluster/access/tokens.ts';
import { parseAggregate, parseTopK } from '../../src/actors/query/queries/aggregate-messages.ts';
import { snappyLength } from '../../src/core/data/protocols/snappy.ts';
import { parseEvent, parseList } from '../../src/core/host/containers/docker-api.ts';
import { lastLinesOf } from '../../src/core/host/containers/last-lines.ts';
import { findLacking } from '../../src/core/host/containers/swarm.ts';
import { describeContainer } from '../support/memory-engine.ts';
import { checkConfig } from '../../src/actors/cluster/control/cluster-config.ts';
import { idOf, parseBrowserMessage } from '../../src/actors/dashboard/live/browser-messages.ts';
import { checkBody } from '../../src/actors/base/api/check-body.ts';
import { createAgentQuestions } from '../../src/actors/storage/ingest/agent-questions.ts';
import { gatherMachines, type MachineList } from '../../src/actors/base/inspector/machine-questions.ts';
import { createOriginCheck } from '../../src/actors/transports/access.ts';
import { parseRowsQuery } from '../../src/actors/query/queries/host-rows.ts';
import { decodePageToken, encodePageToken } from '../../src/actors/query/queries/page-token.ts';
import { decodeProposal, encodeProposal } from '../../src/actors/cluster/shard/row-proposal.ts';
import { createSchemaCache, schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import { checkSubscribeRequest } from '../../src/actors/query/subscriptions/request.ts';
import { decodePeerMessage, encodePeerMessage } from '../../src/actors/transports/grpc/peer-codec.ts';
import type { Directory } from '../../src/actors/cluster/shard/directory.ts';
import { createDecoder } from '../../src/client/decode.ts';
import { createRepeats } from '../../src/client/repeats.ts';
import { samplesOf } from '../../src/client/rows.ts';
import { failureOf } from '../../src/core/alerts/messages/answers.ts';
import { providerKind } from '../../src/core/features/sign-on/provider.ts';
import { proxyLoginKind } from '../../src/core/features/sign-on/proxy-login.ts';
import { parseReceiver } from '../../src/core/alerts/receivers/parse-receiver.ts';
import { parseRule } from '../../src/core/alerts/rules/rule.ts';
import { parseInhibition } from '../../src/core/alerts/inhibitions/inhibition.ts';
import { readAcceptance } from '../../src/core/alerts/judge/acceptance.ts';
import { parseSilence } from '../../src/core/alerts/send/silence.ts';
import { parseAnnotation } from '../../src/core/features/annotations/annotation.ts';
import { checkDashboard } from '../../src/core/features/saved-dashboards/dashboard.ts';
import { translateMonitors } from '../../src/core/features/checks/kuma.ts';
import { translateDashboard } from '../../src/core/features/saved-dashboards/grafana/translate.ts';
import { GRAFANA_DASHBOARD, OLD_GRAFANA_DASHBOARD } from '../support/grafana-dashboards.ts';
import { KUMA_MONITORS } from '../support/kuma-monitors.ts';
import { V2_DASHBOARD } from '../support/grafana-v2.ts';
import { CELL } from '../../src/core/data/compute/cells.ts';
import { decodePart, decodeRequest, encodePart, encodeRequest } from '../../src/core/data/compute/codec.ts';
import { parseFunction } from '../../src/core/data/compute/functions.ts';
import { checkRequest, stepsOf } from '../../src/core/data/compute/request.ts';
import { tally } from '../../src/core/data/compute/sketch.ts';
import { decodeCursor, encodeCursor } from '../../src/core/data/cluster/cursor.ts';
import { checkFrame, checkSchema } from '../../src/core/data/model/frame-check.ts';
import { checkHostLabels } from '../../src/core/data/model/label-check.ts';
import { encodeFrame, FRAME, FrameReader } from '../../src/core/base/net/http3/frames.ts';
import { decodeHuffman } from '../../src/core/base/net/http3/huffman.ts';
import { decodeHeaders, encodeHeaders } from '../../src/core/base/net/http3/qpack.ts';
import type { BrokerId, ClusterId, HostId, ShardId } from '../../src/core/base/ids.ts';
import { decodeFound, decodeSelection, encodeFound, encodeSelection } from '../../src/core/data/promql/codec.ts';
import { evaluate } from '../../src/core/data/promql/evaluate.ts';
import { parsePromql } from '../../src/core/data/promql/parse.ts';
import { parseRecordingRule } from '../../src/core/alerts/rules/recording-rule.ts';
import { type Selection, selectSteps } from '../../src/core/data/promql/select.ts';
import { KnownSeries } from '../../src/core/data/protocols/scrape/known-series.ts';
import { Scrape } from '../../src/core/data/protocols/scrape/scrape.ts';
import { reportFromOtlp } from '../support/otlp.ts';
import { Refusals } from '../../src/core/data/protocols/refusals.ts';
import { decodeOtlp, measureOtlp } from '../../src/core/data/protocols/otlp-request.ts';
import { reportFromRemoteWrite } from '../support/remote-write.ts';
import { visitSamples } from '../../src/core/data/protocols/float-chunks.ts';
import { readHistograms } from '../../src/core/data/protocols/histogram-chunks.ts';
import { encodeHistograms } from '../../src/core/data/protocols/encode-histograms.ts';
import { HISTOGRAM_CHUNKS } from '../support/histogram-chunks.ts';
import { readFrames } from '../../src/core/data/protocols/remote-read.ts';
import { invalidArgument } from '../../src/core/base/errors.ts';
import { MalformedMessage } from '../../src/core/data/protocols/wire-reader.ts';
import { opentelemetry, prometheus, vedette } from '../../src/core/data/proto/proto.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { series } from '../support/fake-shard.ts';
import { histogramOf } from '../support/native-histograms.ts';
import { hostRows, sampleRecord } from '../support/rows.ts';
import { otlpRequest, remoteWriteRequest } from './captured.ts';
import { ofBytes, ofGuarded, ofText, ofValues, type Parser } from './fuzz.ts';
import { ofMessages, variantsOf } from './messages.ts';
import { limits } from '../../src/core/base/limits.ts';
import { DeltaReader, DeltaWriter } from '../../src/core/data/model/row-deltas.ts';
import { ResponseRepair } from '../../src/core/base/net/sloppy-http.ts';
import { checkLogin } from '../../src/core/base/net/url-login.ts';
import { finish } from '../../src/core/base/work.ts';

const { v1 } = vedette;
const { ExportMetricsServiceRequest } = opentelemetry.proto.collector.metrics.v1;
const NOW = 1_800_000_000_000;
const CLUSTER = 'cluster' as ClusterId;
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

function readOtlp(body: Uint8Array, isJson: boolean): void {
  finish(measureOtlp(body, isJson));
  reportFromOtlp({ resourceMetrics: finish(decodeOtlp(body, isJson, { refusals: new Refusals(), warning: '' })) });
}

const otlpJson = (): string => JSON.stringify(ExportMetricsServiceRequest.decode(otlpRequest));
const inSnakeCase = (json: string): string =>
  json.replaceAll(/"\w+":/g, (name) => name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));

/** The requests that a query sends to the brokers of its shards. */
function selectionsOf(text: string): Selection[] {
  const range = { startMs: NOW - 60_000, endMs: NOW, stepMs: 15_000 };
  const expr = parsePromql(text, { stepMs: range.stepMs, rangeMs: 60_000 });
  const evaluation = evaluate({ ...range, text, expr, warn() {} });
  const found: Selection[] = [];
  for (let next = evaluation.next(); next.done !== true; next = evaluation.next([]))
    if (typeof next.value !== 'number') found.push(next.value);
  return found;
}

const selections = [
  'sum by (host) (rate(http_requests_total{code=~"5..", job!="a"}[5m] offset 1h)) / 3 > bool 0.5',
  'quantile_over_time(0.9, a{b="c"}[1m]) + timestamp(up) + max_over_time(a[5m:30s] @ end())',
  'histogram_count(rate(a[1m] smoothed)) + changes(a[1m] anchored)',
].flatMap(selectionsOf);
const sampleTimes = Float64Array.from({ length: 20 }, (_, at) => NOW - 100_000 + at * 5_000);
const sampleValues = sampleTimes.map((time) => time % 7);
const sampleHistograms = Array.from(sampleValues, (value, at) => (at < 10 ? undefined : histogramOf([value, -at])));
const selectSample = (selection: Selection) =>
  finish(selectSteps({ times: sampleTimes, values: sampleValues, histograms: sampleHistograms }, selection));
const encodedSeries = selections.map((selection) =>
  finish(
    encodeFound({
      partial: {
        series: [
          {
            labels: { __name__: 'a', b: 'c' },
            ...(selectSample(selection) ?? { values: sampleValues, has: text('') }),
          },
        ],
        missingThroughMs: NOW,
        isThinned: true,
      },
      missing: [3 as ShardId],
    }),
  ),
);

const schemas = createSchemaCache();
const CPU = [series('system.cpu.utilization'), series('system.memory.usage', { 'system.memory.state': 'used' })];
const DELTA = { host: 'web-1' as HostId, series: CPU, values: [1, 2], startMs: 1, timeMs: 2, fingerprint: 3 };
const DELTAS = [DELTA, { ...DELTA, series: CPU.slice(0, 1), values: [0], histogram: histogramOf([1, -2]) }];
const packed = new Uint8Array(Float64Array.of(0.5, 1, 2, 3).buffer);
const frameContext = {
  sessionHost: 'web-1',
  schema: (id: number) => (id === 1 ? { host: '', schema: schemaOf(CPU) } : undefined),
  intern: schemas.intern,
  now: NOW,
  futureMaxMs: 60_000,
  pastMaxMs: 86_400_000,
};
const directory = { shardCount: 4, shardOf: () => 1 as ShardId } as unknown as Directory;
const cursor = encodeCursor(CLUSTER, { control: 7, coveredMs: NOW, shards: [1, 2, -1, 300] });

const reduce = {
  fn: parseFunction('p99'),
  metrics: ['system.*'],
  hosts: ['web-*'],
  labels: { region: 'eu' },
  by: ['host'],
  startMs: NOW - 60_000,
  endMs: NOW,
  stepMs: 10_000,
  top: null,
};
const steps = stepsOf(reduce);
const partial = {
  groups: [
    {
      key: ['web-1'],
      cells: new Float64Array(steps * CELL),
      sketches: Array.from({ length: steps }, () => tally(Int32Array.of(3, 3, 9))),
    },
  ],
  groupsWithValue: 1,
  missingThroughMs: NOW,
};
const partRequest = { request: reduce, shards: [0, 1] as ShardId[], readFrom: 'any' as const };

const peer = { from: 'b1' as BrokerId, to: 'b2' as BrokerId };
const peerFrames = [
  encodePeerMessage({
    kind: 'rpc',
    messages: [
      { kind: 'request', id: 1, timeoutMs: 100, relay: false, request: { what: 'ping' } },
      { kind: 'request', id: 2, timeoutMs: 100, relay: true, request: { what: 'read' } },
    ],
  }),
  encodePeerMessage({
    kind: 'hostHeartbeats',
    relay: true,
    hosts: [{ host: 'h' as HostId, agent: 'a', address: 'x', ageMs: 1, intervalMs: 2, clockSkewMs: 3, rowsEveryMs: 4 }],
  }),
];

const tokens = createAddressTokens(() => 0);
const [original, next] = [text('original id 0001'), text('the next id 0002')];

const isRecord = (value: unknown): value is Record<string, string> =>
  typeof value === 'object' && value !== null && Object.values(value).every((each) => typeof each === 'string');

const connect = { ':method': 'CONNECT', ':protocol': 'webtransport', ':path': '//?ticket=a' };
const sessionRequest = Buffer.concat([[0], encodeFrame(FRAME.headers, encodeHeaders(connect))].map(Buffer.from));

const TOKEN = 'vedette_fdb0490d_0123456789abcdefghijklmnopqrstuvwxyzABCDEFG';
const storedToken = { role: 'agent', hosts: ['web-*'], hash: hashOf(TOKEN), createdMs: NOW };
const knownTokens = { all: [parseToken('fdb0490d', storedToken)] };
const checkOrigin = createOriginCheck(['dash.example']);

const agentMachine = { id: 'agent/web-1', kind: 'agent', machine: 'agent', state: 'streaming', since: NOW };
const agentTransition = { id: 'agent/web-1', at: NOW, event: 'e', from: 'a', to: 'b' };

/** An agent must not break the list of all statecharts, or add one in the name of a broker. */
async function listMachinesWith(answer: unknown): Promise<void> {
  const agent = createAgentQuestions(createVirtualClock(), ({ machines: question }) =>
    agent.take({ machines: { number: question?.number ?? 0, answer: JSON.stringify(answer) } }),
  );
  const own = async () => ({ machines: [agentMachine], transitions: [agentTransition], complete: true });
  const ask = gatherMachines(own, () => [{ name: 'agent/web-1', ask: agent.ask }]);
  await ask({ about: 'transitions', withinMs: 1_000 });
  const { machines } = (await ask({ about: 'machines', filter: {} })) as MachineList;
  if (!machines.every(({ id, state }) => id.startsWith('agent/') && typeof state === 'string'))
    throw new Error('a forged statechart is listed');
}

const remoteWrite2Request = prometheus.v2.Request.encode({
  symbols: ['', '__name__', 'load', 'instance', 'web-1', 'seconds'],
  timeseries: [
    { labelsRefs: [1, 2, 3, 4], samples: [{ timestamp: NOW, value: 1 }], metadata: { type: 1, unitRef: 5 } },
    {
      labelsRefs: [1, 5, 3, 4],
      histograms: [3, -53].map((schema) => ({
        timestamp: NOW,
        schema,
        countInt: 3,
        positiveSpans: [{ offset: 0, length: 2 }],
        positiveDeltas: [2, -1],
        customValues: [0.5],
      })),
    },
  ],
}).finish();

function readWrite(bytes: Uint8Array, version: 1 | 2): void {
  try {
    reportFromRemoteWrite(bytes, { version });
  } catch (error) {
    throw error instanceof MalformedMessage ? invalidArgument('body', error.message) : error;
  }
}

/** One frame, with a series of `up` whose chunk has three samples. Its checksum is 0. */
const readFrame = Buffer.from(
  '2f00000000' +
    '0a2d0a0e0a085f5f6e616d655f5f12027570121b18012217' +
    '0003' +
    '80a0abfef962' +
    '3ff0000000000000' +
    '9875' +
    'c457fe0000',
  'hex',
);

function readRemoteRead(bytes: Uint8Array): void {
  try {
    for (const { chunks } of readFrames(bytes, () => 0).series)
      for (const chunk of chunks)
        for (const encoding of ['xor', 'xor2'] as const) visitSamples({ ...chunk, encoding }, () => {});
  } catch (error) {
    throw error instanceof MalformedMessage ? invalidArgument('body', error.message) : error;
  }
}

/** The first byte is the type of the chunk, and the third one its count. */
function readHistogramChunk(bytes: Uint8Array): void {
  try {
    const chunk = {
      encoding: 'histogram',
      type: bytes[0] ?? 0,
      samples: bytes[2] ?? 0,
      data: bytes.subarray(1),
    } as const;
    encodeHistograms(readHistograms(chunk));
  } catch (error) {
    throw error instanceof MalformedMessage ? invalidArgument('body', error.message) : error;
  }
}
const histogramChunks = Object.values(HISTOGRAM_CHUNKS)
  .flat()
  .map(([type, hex]) => Buffer.from(`0${type}${hex}`, 'hex'));

const inspected = describeContainer('a'.repeat(64), 'web', NOW);
const containerLog = Buffer.from('\x01\0\0\0\0\0\0\x1b2023-11-14T22:13:20Z panic\n');

export const networkParsers: readonly Parser[] = [
  ofMessages(
    'frames of agents',
    v1.HostFrame,
    [
      { schemaId: 1, timestampsMs: [NOW, NOW + 1], packed },
      {
        hostId: 'web-2',
        timestampsMs: [NOW],
        columns: [{ metric: 'a.b', labels: { c: 'd' }, unit: 's', values: [1] }],
      },
    ],
    (frame) => checkFrame(frame, frameContext),
  ),
  ofMessages(
    'schemas of agents',
    v1.Schema,
    [
      { schemaId: 1, hostId: 'h', series: [{ metric: 'a', labels: { b: 'c' }, unit: '1', kind: 1 }] },
      { schemaId: 2, baseSchemaId: 1, series: [{ metric: 'a' }], runs: [2, 3, 0, 2] },
    ],
    (schema) => checkSchema(schema, schemas.intern, frameContext.schema),
  ),
  ofBytes(
    'deltas of rows',
    [new DeltaWriter().write([Float64Array.of(0.5, 8192, Math.PI, 0), Float64Array.of(0.25, 4096, Number.NaN, 0)])],
    (bytes) => new DeltaReader().read(bytes, 2, () => {}),
  ),
  ofValues(
    'statecharts of agents',
    [{ answer: { machines: [agentMachine], transitions: [agentTransition], complete: true } }, { unknown: 'a' }],
    listMachinesWith,
  ),
  ofValues('labels of hosts', [{ region: 'eu', zone: 'a' }], (labels) =>
    isRecord(labels) ? checkHostLabels(labels, 'labels') : null,
  ),
  ofMessages(
    'subscriptions',
    v1.SubscribeRequest,
    [
      { hostIds: ['web-*'], metrics: ['system.*'], cursor, maxRateHz: 5 },
      { hostIds: ['a'], delivery: 1, untilCursor: cursor, shards: [1] },
    ],
    (request) => checkSubscribeRequest(request, CLUSTER, directory),
  ),
  ofText('cursors', [cursor], (written) => decodeCursor(written, CLUSTER, 4)),
  ofText(
    'answers of receivers',
    ['{"ok":false,"errcode":1,"parameters":{"retry_after":3}}', 'Sat Jan 31 00:01:30 2026'],
    (text) =>
      (['telegram', 'teams', 'wecom'] as const).map((kind) =>
        failureOf(kind, { status: 200, headers: { 'retry-after': text }, text }, NOW),
      ),
  ),
  ofText(
    'responses of other servers',
    ['HTTP/1.1 100 Go\n\nHTTP/1.1 200 OK\r\nA : b\r\n c\r\nTransfer-Encoding: chunked\r\n\r\n2;a\nhi\n0\nX: 1\n\n'],
    (text) => {
      const repair = new ResponseRepair(100);
      return [repair.take(text.slice(0, 20)), repair.take(text.slice(20)), repair.end()];
    },
  ),
  ofText('titles of pages', ['<meta charset="koi8-r"><title lang=en>Back&nbsp;at &#49;0</title>'], (page) =>
    titleClause(Buffer.from(page), { statusCode: 503, headers: { 'content-type': page.slice(0, 30) } }),
  ),
  ofText('logins in URLs', ['http://ops:12#a/b@db:80/p?to=a@b'], (url) => checkLogin(url, 'url')),
  ofText('page tokens', [encodePageToken('request', 'next')], (token) => decodePageToken(token, 'request')),
  ofMessages(
    'queries for rows',
    v1.MetricsRequest,
    [{ hostId: 'web-1', metrics: ['a'], startTime: { seconds: 1_800_000_000 }, maxRows: 10 }],
    (request) => parseRowsQuery(request, NOW),
  ),
  ofMessages(
    'aggregates',
    v1.AggregateRequest,
    [
      {
        metric: 'a',
        function: 'avg',
        hostIds: ['h'],
        groupBy: ['region'],
        stepMs: 1_000,
        startTime: { seconds: 1_799_999_000 },
      },
    ],
    (request) => parseAggregate(request, NOW),
  ),
  ofMessages(
    'top k',
    v1.TopKRequest,
    [{ metric: 'a', by: 'max', k: 5, startTime: { seconds: 1_799_999_000 } }],
    (request) => parseTopK(request, NOW),
  ),
  ofMessages('messages of brokers', v1.PeerFrame, peerFrames, (frame) => {
    try {
      decodePeerMessage(frame, peer.from, peer.to);
    } catch (error) {
      throw new Error('no error is allowed, because it would end the broker', { cause: error });
    }
  }),
  ofBytes(
    'data messages in the client',
    [
      vedette.v1.SubscribeResponse.encode({
        cursor: 'c',
        schemas: [{ schemaId: 1, hostId: 'a', series: [{ metric: 'm', labels: { a: 'b' } }] }],
        frames: [{ schemaId: 1, timestampsMs: [1, 2], packed: new Uint8Array(16) }],
        events: [{ kind: 'host', atMs: 1 }],
      }).finish(),
    ],
    (body) => {
      try {
        return samplesOf(createDecoder(createRepeats())(body, false));
      } catch (error) {
        // The client has no VedetteError. It drops the connection after this one.
        if (error instanceof MalformedMessage) return null;
        throw error;
      }
    },
  ),
  ofText(
    'messages of browsers',
    [
      '{"op":"subscribe","id":"s","hosts":["*"],"metrics":["a"],"delivery":"every","cursor":null,"backfillMs":60000}',
      '{"op":"subscribe","id":"t","kind":"topk","metric":"a","k":5,"windowMs":300000}',
      '{"op":"ping"}',
      '{"op":"ack","id":"s","cursor":"x"}',
    ],
    (message) => {
      idOf(message);
      parseBrowserMessage(message);
    },
  ),
  ofText(
    'PromQL',
    [
      'sum by (host) (rate(http_requests_total{code=~"5..", job!="a"}[5m] offset 1h)) / 3 > bool 0.5',
      'histogram_quantile(0.9, sum(rate(x_bucket[1m])) by (le))',
      'topk(3, avg_over_time(a[1h:5m] @ end()))',
      'histogram_sum(rate(a[5m] anchored) </ 2)',
    ],
    (query) => parsePromql(query, { stepMs: 1_000, rangeMs: 60_000 }),
  ),
  ofText(
    'expositions of Prometheus',
    [
      '# TYPE a counter\na_total{b="c",d="e\\"f"} 1.5e3 1800000000000\nup 1\n',
      '# TYPE "a.b" histogram\r\n {"a.b_bucket", "c.d"="C:\\temp",job="x",} NaN 1800000000.5 # {e="f"} 1\n# EOF',
    ],
    (page) => {
      const known = new KnownSeries({ instance: 'h', job: 'j' });
      const scrape = new Scrape({ known, number: 1, at: NOW, limits: limits.scrape });
      finish(scrape.read(page));
      finish(scrape.finish(1, (request) => prometheus.v2.Request.decode(request)));
    },
  ),
  ofMessages('OTLP', ExportMetricsServiceRequest, [ExportMetricsServiceRequest.decode(otlpRequest)], (request) =>
    reportFromOtlp(request),
  ),
  ofBytes('bodies of OTLP', [otlpRequest], (bytes) => readOtlp(bytes, false)),
  ofText(
    'bodies of OTLP in JSON',
    [otlpJson(), inSnakeCase(otlpJson()), otlpJson().replaceAll('attributes', 'tags')],
    (json) => readOtlp(text(json), true),
  ),
  ofBytes('remote write', variantsOf(prometheus.WriteRequest, [remoteWriteRequest]), (bytes) => readWrite(bytes, 1)),
  ofBytes('remote write 2.0', variantsOf(prometheus.v2.Request, [remoteWrite2Request]), (bytes) => readWrite(bytes, 2)),
  ofBytes('remote read', [readFrame], readRemoteRead),
  ofBytes('chunks of native histograms', histogramChunks, readHistogramChunk),
  ofBytes('compressed remote write', [compressSnappy(remoteWriteRequest)], (bytes) => {
    try {
      if (snappyLength(bytes) !== uncompressSnappy(bytes).length) throw new Error('Snappy has given another length');
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
    }
  }),
  ofGuarded(
    'selections of PromQL between brokers',
    variantsOf(
      v1.SelectRequest,
      selections.map((request) => encodeSelection({ request, shards: [0, 1] as ShardId[], readFrom: 'any' })),
    ),
    (bytes) => selectSample(decodeSelection(bytes).request),
  ),
  ofGuarded('selected series between brokers', variantsOf(v1.SelectedPart, encodedSeries), (bytes) =>
    finish(decodeFound(bytes)),
  ),
  ofValues(
    'alert rules',
    [
      {
        metric: 'system.cpu.utilization',
        threshold: '90 %',
        for: '1m',
        window: '30s',
        labels: { a: 'b' },
        to: ['x'],
        message: '{host}',
      },
    ],
    (rule) => parseRule('cpu', rule),
  ),
  ofValues(
    'receivers',
    [
      { name: 'a', url: 'https://hooks.slack.com/x', secret: 's' },
      { url: 'smtp://u:p@host/?from=a@b&to=c@d', kind: 'email' },
      {
        during: [{ days: ['mon-fri'], from: '09:00', to: '17:00', zone: 'UTC' }],
        rotation: {
          receivers: ['a', 'b'],
          start: '2027-01-04T09:00',
          shift: '7d',
          zone: 'Europe/Berlin',
          overrides: [{ receiver: 'c', from: 1_800_000_000_000, until: '2027-02-01T00:00:00+01:00' }],
        },
      },
      { url: 'http://a/', match: { severity: ['a'], hosts: ['b*'], labels: { c: 'd' } }, after: '5m', repeat: '1h' },
      {
        url: 'https://events.pagerduty.com/v2/enqueue?routing_key=k',
        proxy: 'http://u:p@proxy:3128',
        ca: '-----BEGIN CERTIFICATE-----\n',
      },
    ],
    parseReceiver,
  ),
  ofValues(
    'providers for single sign-on',
    [
      { scopes: ['a b'], clientAuth: 'post', expires: '1h' },
      { groupsClaim: 'a.b', proxy: 'http://u:p@proxy:3128' },
    ].map((more) => ({ issuer: 'https://a/b', clientId: 'c', clientSecret: 'd', roles: { e: 'admin' }, ...more })),
    (provider) => providerKind.shown(providerKind.read('', provider, 1)),
  ),
  ofValues('logins by a proxy', [{ roles: { '*': 'viewer' }, maxRole: 'admin' }], (settings) =>
    proxyLoginKind.read('', settings, 1),
  ),
  ofValues(
    'silences',
    [
      { hosts: ['a'], rules: ['b'], for: '1h', why: 'c' },
      { hosts: ['*'], until: '2027-01-15T08:00:00Z' },
      { matchers: ['{a=~"b|c", "d.e"!=f\\"}', 'g!~(h.){2}'], for: '1h30m', weekly: { days: 'mon-fri', zone: 'UTC' } },
      { labels: { a: 'b' }, from: '2h', weekly: { days: ['sat'], from: '23:00', to: '04:00', zone: 'Europe/Berlin' } },
    ],
    (silence) => parseSilence(silence, NOW),
  ),
  ofValues(
    'acceptances',
    [{ rule: 'a', labels: { b: 'c' }, parts: [{ part: 'd', level: 1 }], atMs: 2 }],
    readAcceptance,
  ),
  ofValues('inhibitions', [{ source: ['a="b"'], target: '{c=~"d|e", f!=g}', equal: ['h'] }], parseInhibition),
  ofValues('recording rules', [{ promql: 'sum by (host) (a)', every: '30s', labels: { b: 'c' } }], (rule) =>
    parseRecordingRule('job:load:avg', rule),
  ),
  ofValues(
    'dashboards',
    [
      {
        hosts: ['db-*'],
        window: '6h',
        panels: [{ title: 'a', kind: 'table', queries: ['a{instance=~"$hosts"} # b'] }],
      },
      finish(translateDashboard(GRAFANA_DASHBOARD)).dashboard,
    ],
    (dashboard) => finish(checkDashboard('a', dashboard)),
  ),
  ofValues('dashboards of Grafana', [GRAFANA_DASHBOARD, OLD_GRAFANA_DASHBOARD, V2_DASHBOARD], (json) => {
    const { name, dashboard } = finish(translateDashboard(json));
    try {
      finish(checkDashboard(name, dashboard));
    } catch (cause) {
      throw new Error(`brokers would refuse this translation: ${cause}`, { cause });
    }
  }),
  ofValues('monitors of Uptime Kuma', KUMA_MONITORS, (monitor) => translateMonitors([{ ...(monitor as object) }])),
  ofText('patterns of dashboards', ['^(?!a|b)(?<n>\\w+)-\\1[^\\]]{1,2}?(?<=\\x61)\\k<n>$'], (regex) =>
    finish(checkDashboard('a', { panels: [{ queries: ['up'], columns: regex }] })),
  ),
  ofValues('annotations', [{ text: 'deployed', hosts: ['web-*', 'db-1'], atMs: NOW }], (annotation) =>
    parseAnnotation(annotation, NOW),
  ),
  ofValues('requests for tokens', [{ role: 'agent', name: 'a', hosts: ['web-*', 'db-1'] }], (body) =>
    checkBody('NewToken', body),
  ),
  ofText('tokens in headers', [`Bearer ${TOKEN}`, `a=b; vedette-session=${TOKEN}; c=d`], (header) => {
    const written = tokenIn({ authorization: header, cookie: header }) ?? header;
    if (findToken(knownTokens, written) !== null && written !== TOKEN) throw new Error('a wrong token was accepted');
  }),
  ofValues('stored tokens', [storedToken], (stored) => findToken({ all: [parseToken('fdb0490d', stored)] }, TOKEN)),
  ofText('Host and Origin', ['dash.example:8080 https://dash.example:8080', '[::1] http://[::1]:80'], (written) => {
    const [host, origin] = written.split(' ');
    checkOrigin({ method: 'POST', headers: { host, origin } } as IncomingMessage);
  }),
  ofValues(
    'faults',
    [
      { forMs: 10, links: [['a', 'b']], fault: { loss: 0.5, delayMs: 3 }, reset: true },
      { forMs: 10, disk: { kind: 'slow', delayMs: 3 } },
    ],
    (body) => checkBody('BrokerFault', body),
  ),
  ofValues('settings of the cluster', [{ 'agents.heartbeatMs': 2_000 }], checkConfig),
  ofBytes(
    'HTTP/3 headers',
    [
      encodeHeaders({ ':method': 'CONNECT', ':path': '/a?b=c' }),
      Buffer.from('0000d1d7518cf1e3c2e5f23a6ba0ab90f4ff', 'hex'),
    ],
    decodeHeaders,
  ),
  ofValues(
    'lists of containers',
    [[{ Id: inspected.Id, State: 'exited', Status: 'Exited (3) 1 second ago' }]],
    parseList,
  ),
  ofValues('containers', [inspected], (json) => lastLinesOf(json, containerLog)),
  ofValues(
    'events of containers',
    [{ Action: 'die', Actor: { ID: inspected.Id, Attributes: { exitCode: '3' } } }],
    parseEvent,
  ),
  ofValues(
    'nodes, services and tasks of Swarm',
    [
      [
        { ID: 'a', Spec: { Name: 'web', Mode: { Replicated: { Replicas: 1 } } } },
        { ServiceID: 'a', Slot: 1, DesiredState: 'ready', Status: { State: 'failed', Err: 'non-zero exit (1)' } },
      ],
    ],
    (json) => findLacking(json, json, json, NOW),
  ),
  ofBytes('logs of containers', [containerLog], (log) => lastLinesOf(inspected, log)),
  ofBytes('Huffman codes', [Buffer.from('f1e3c2e5f23a6ba0ab90f4ff', 'hex')], decodeHuffman),
  ofBytes(
    'frames of HTTP/3',
    [Buffer.concat([encodeFrame(1, text('abc')), encodeFrame(0, new Uint8Array(70))])],
    (bytes) => {
      const reader = new FrameReader(1_000);
      for (let at = 0; at < bytes.length; at += 7) reader.read(bytes.subarray(at, at + 7));
    },
  ),
  ofBytes('WebTransport sessions', [sessionRequest], (bytes) => {
    const quic = { handlers: null, write() {}, refuse() {}, close() {}, datagram() {} } as unknown as QuicConnection;
    const handlers = { opened() {}, message() {}, sent() {}, closed() {} };
    serveSession(quic, { ...handlers, check: (headers) => void ticketIn(headers, '/stream') });
    // The first byte of each packet selects the stream.
    for (let at = 0; at < bytes.length; at += 100)
      quic.handlers?.received((bytes[at] ?? 0) & 7, bytes.subarray(at + 1, at + 100), false);
    quic.handlers?.closed();
  }),
  ofBytes('QUIC address tokens', [tokens.issue('a 1', original, next)], (token) => tokens.check(token, 'a 1', next)),
  ofGuarded('requests for partial results', [encodeRequest(partRequest)], (bytes) =>
    checkRequest(decodeRequest(bytes).request),
  ),
  ofGuarded(
    'partial results',
    variantsOf(v1.ReducedPart, [finish(encodePart({ partial, missing: [3 as ShardId] }))]),
    (bytes) => finish(decodePart(reduce, bytes)),
  ),
  ofGuarded(
    'rows between brokers',
    [
      encodeProposal(
        { rows: [hostRows('web-1', CPU, [NOW], [1, 2])], hosts: [{ host: 'web-1' as HostId, labels: { a: 'b' } }] },
        () => false,
      ),
      encodeProposal(
        {
          rows: [],
          samples: [
            sampleRecord('web-1', CPU, [
              [0, NOW, 1],
              [1, NOW + 1, 2],
            ]),
          ],
          hosts: [],
        },
        () => false,
      ),
      encodeProposal({ rows: [], hosts: [], deltas: DELTAS }, () => false),
    ],
    (bytes) => decodeProposal(bytes, schemas),
  ),
];
