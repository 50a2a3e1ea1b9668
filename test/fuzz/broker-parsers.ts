// Requests to a complete broker in memory, over HTTP and gRPC. The broker must answer or refuse each of them, and keep running.
import { NEVER, Subject } from 'rxjs';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import { brokerRoutes } from '../../src/actors/broker/broker-routes.ts';
import type { Broker } from '../../src/actors/broker/broker.ts';
import { adminAnswers } from '../../src/actors/transports/grpc/admin-codec.ts';
import { VedetteError } from '../../src/core/base/errors.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { ofBodies, ofBytes, ofText, ofValues, type Parser } from './fuzz.ts';
import { handlerOf } from './http-parser.ts';
import { decodeOrNull, type MessageType, variantsOf } from './messages.ts';

const { v1 } = vedette;
const NOW = 1_800_000_000_000;
const ID = 'broker-1' as BrokerId;
const CONTEXT = { forwarded: false, remoteAddress: 'fuzz' };
/** Requests add rules, hosts and brokers, so the broker is replaced after this many. */
const REQUESTS_PER_BROKER = 300;

const HELLO = { hello: { agentId: 'a', hostId: 'web-1', labels: { region: 'eu' }, version: '1', intervalMs: 1_000 } };
const FORWARDER = { hello: { agentId: 'f' } };
const BATCH = {
  batch: {
    sequence: 1,
    schemas: [{ schemaId: 1, series: [{ metric: 'load', labels: { cpu: '0' }, unit: '1' }] }],
    frames: [
      { hostId: 'web-1', schemaId: 1, timestampsMs: [NOW - 1_000], packed: new Uint8Array(8) },
      { hostId: 'web-2', timestampsMs: [NOW], columns: [{ metric: 'load', values: [1], kind: 1 }] },
    ],
    hosts: [{ hostId: 'web-2', labels: { region: 'us' } }],
  },
};

interface Target {
  readonly broker: Broker;
  readonly http: (request: string) => Promise<void>;
  /** Advances time until the broker has answered. */
  finish(work: Promise<unknown>): Promise<void>;
}

async function startBroker(): Promise<Target> {
  const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, startMs: NOW });
  world.start(ID);
  const broker = world.broker(ID);
  await world.until('the broker is ready', () => broker.health().ready);
  async function finish(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    const markDone = () => (isDone = true);
    work.then(markDone, markDone);
    // Most requests are refused at once.
    await new Promise(setImmediate);
    await world.until('the broker answers', () => isDone, 120_000);
    const [failure] = world.failures;
    if (failure !== undefined) throw new Error('the broker has failed', { cause: failure });
    await work;
  }
  await finish(report(broker, [FORWARDER, BATCH])).catch((cause: unknown) => {
    // A VedetteError would count as a refusal of the input.
    throw new Error('the broker has refused its first rows', { cause });
  });
  return { broker, finish, http: handlerOf(brokerRoutes(broker, world.clock, world.inspector(ID), () => '')) };
}

let target: Target | null = null;
let requests = 0;

async function send(request: (target: Target) => Promise<unknown>): Promise<void> {
  if (target === null || ++requests % REQUESTS_PER_BROKER === 0) target = await startBroker();
  try {
    await target.finish(request(target));
  } catch (error) {
    if (error instanceof VedetteError && error.code !== 'INTERNAL') throw error;
    target = null;
    throw error instanceof VedetteError ? new Error(`internal error: ${error.message}`) : error;
  }
}

/** Sends the messages of an agent, and waits for the end of its session. */
function report({ service }: Broker, messages: readonly unknown[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const stream = new Subject<vedette.v1.ReportRequest>();
    const close = (error?: VedetteError) => (error === undefined ? resolve() : reject(error));
    const responses = { send: () => true, drained: NEVER, closed: NEVER, close };
    service.reportMetrics({ requests: stream, responses, pause() {}, resume() {} }, CONTEXT);
    for (const message of messages) {
      try {
        const bytes = v1.ReportRequest.encode(v1.ReportRequest.fromObject(message as object)).finish();
        stream.next(v1.ReportRequest.decode(bytes));
      } catch {
        // The message does not fit the type, so it cannot be sent.
      }
    }
    stream.complete();
  });
}

function method<T>(type: MessageType<T>, sample: object, call: (broker: Broker, request: T) => Promise<unknown>) {
  return {
    samples: variantsOf(type, [type.encode(sample).finish()]),
    async call(broker: Broker, bytes: Uint8Array) {
      const request = decodeOrNull(type, bytes);
      if (request !== null) await call(broker, request);
    },
  };
}

const range = { startTime: { seconds: NOW / 1_000 - 60 }, endTime: { seconds: NOW / 1_000 + 60 } };
const call = { session: 0, sequence: 1 };
const METHODS = [
  method(v1.ListHostsRequest, { hostIds: ['web-*'], limit: 1, shards: [0] }, ({ service }, request) =>
    service.listHosts(request, CONTEXT),
  ),
  method(
    v1.BatchMetricsRequest,
    { requests: [{ hostId: 'web-1', metrics: ['load'], maxRows: 1, ...range }] },
    ({ service }, request) => service.batchGetMetrics(request, CONTEXT),
  ),
  method(
    v1.AggregateRequest,
    { metric: 'load', function: 'p99', groupBy: ['region'], stepMs: 10_000, ...range },
    ({ service }, request) => service.aggregate(request, CONTEXT),
  ),
  method(v1.TopKRequest, { metric: 'load', by: 'max', k: 5, ...range }, ({ service }, request) =>
    service.topK(request, CONTEXT),
  ),
  method(
    v1.ExplainRequest,
    { hostIds: ['web-1'], k: 5, findOnset: true, onsetMetrics: ['load'], ...range },
    ({ service }, request) => service.explain(request, CONTEXT),
  ),
  method(v1.PrometheusRequest, { path: 'query', parameters: 'query=sum(load)' }, ({ service }, request) =>
    service.prometheus(request, CONTEXT),
  ),
  method(v1.HistoryRequest, { shard: 0, level: 'raw', name: 'a', offset: 1 }, ({ service }, request) =>
    service.readHistory(v1.HistoryRequest.encode(request).finish(), CONTEXT),
  ),
  method(v1.SetConfigRequest, { version: 0, config: { 'agents.heartbeatMs': 2_000 } }, ({ admin }, request) =>
    adminAnswers(admin).SetConfig(request),
  ),
  method(v1.AddBrokerRequest, { id: 'b2', grpc: 'b2:1', http: 'b2:2', zone: 'a' }, ({ admin }, request) =>
    adminAnswers(admin).AddBroker(request),
  ),
  method(v1.RemoveBrokerRequest, { id: 'b2', call }, ({ admin }, request) => adminAnswers(admin).RemoveBroker(request)),
  method(v1.TransferLeadershipRequest, { group: 'shard-0', to: ID }, ({ admin }, request) =>
    adminAnswers(admin).TransferLeadership(request),
  ),
];

export const BROKER_REQUESTS = [
  'GET /api/v1/cluster/nodes/broker-1',
  'PUT /api/v1/cluster/config {"version":0,"config":{"agents.heartbeatMs":2000}}',
  'POST /api/v1/cluster/nodes {"id":"b2","grpc":"b2:1","http":"b2:2","zone":"a"}',
  'DELETE /api/v1/cluster/nodes/b2',
  'POST /api/v1/cluster/accept-loss {"broker":"broker-1"}',
  'POST /api/v1/cluster/snapshot {"group":"shard-0"}',
  'POST /api/v1/cluster/transfer {"group":"control","to":"broker-1"}',
  'DELETE /api/v1/hosts/web-2',
  'PUT /api/v1/alerts/rules/load {"metric":"load","threshold":0.5,"for":"1s","window":"30s","hosts":["web-*"]}',
  'PUT /api/v1/alerts/rules {"name":"up","promql":"load > 0","version":0}',
  'POST /api/v1/alerts/test {"metric":"load","threshold":0.5,"since":"1m"}',
  'PUT /api/v1/alerts/receivers/own {"url":"https://example.com/a","secret":"s"}',
  'POST /api/v1/alerts/receivers/own/test',
  'POST /api/v1/alerts/drill {"host":"web-1","severity":"critical","labels":{"team":"db"},"at":"sun 03:00"}',
  'PUT /api/v1/alerts/inhibitions/own {"source":["a=b"],"target":["a=c"],"equal":["d"]}',
  'PUT /api/v1/alerts/routes/alertmanager {"route":{"receiver":"ops","group_by":["team"],"routes":[{"match":{"team":"db"}}]}}',
  'POST /api/v1/alerts/acknowledge {"id":"a","by":"b","note":"c"}',
  'PUT /api/v1/dashboards/own {"hosts":["web-*"],"variables":[{"name":"job","kind":"query","query":"label_values(job)"}],"panels":[{"title":"Up","kind":"number","queries":[{"promql":"up"}]}]}',
  'POST /api/v1/dashboards/translate {"grafana":{"title":"A","panels":[{"type":"stat","title":"Up","targets":[{"expr":"up"}]}]}}',
  'POST /api/v1/annotations {"text":"a","hosts":["web-1"]}',
  'POST /api/v1/alerts/receivers/own/try {"mail":{"server":"[::1]","port":25,"user":"u","password":"p","from":"A <a@b>","to":["c@d"]}}',
  'PUT /api/v1/checks/own {"url":"https://u:p@example.com/a?b","every":"5s","from":{"a":"b*"},"expect":{"status":[200],"text":"a"},"headers":{"A":"b"}}',
  'PUT /api/v1/checks/own {"url":"http://127.1","method":"PUT","body":"a","expect":{"status":["2xx","400-404"],"absent":"b"}}',
  'PUT /api/v1/checks/own {"url":"ping://[::1]"}',
  'PUT /api/v1/checks/own {"url":"dns://10.0.0.1:53/example.com?type=MX","timeout":"1s"}',
  'PUT /api/v1/checks/own {"heartbeat":"25h","version":0}',
  'POST /api/v1/checks/own/ping',
  'PUT /api/v1/checks/own {"title":"Web shop"}',
  'GET /api/v1/checks/own/history',
  'PUT /api/v1/checks/own {"cron":"*/5 1-3 1,15 jan mon","zone":"Europe/Berlin","grace":"30m","paused":false}',
  'GET /api/v1/checks/own/ping/1',
  'GET /api/v1/checks/own/ping/killed/TERM/?status=down&msg=a+b',
  'POST /api/v1/checks/own/ping "{\\"status\\": \\"down\\", \\"msg\\": \\"a\\"}"',
  'POST /api/v1/checks/own/ping "state=fail&status_code=2"',
  'PUT /api/v1/status-pages/own {"title":"Acme","checks":{"Web shop":"own"}}',
  'POST /api/v1/status-pages/own/notes {"text":"a","kind":"maintenance","start":"-1h","end":"2030-01-01T00:00Z"}',
  'GET /api/v1/availability?over=month',
  'POST /api/v1/silences {"hosts":["web-1"],"for":"1h","why":"a"}',
  'PUT /api/v1/recording-rules/load:sum {"promql":"sum(load)","every":"30s"}',
  'POST /api/v1/tokens {"role":"agent","hosts":["web-*"]}',
  'DELETE /api/v1/tokens/fdb0490d',
  'GET /api/v1/tokens/known?version=1',
  'GET /api/v1/machines?kind=raft&state=leader&q=control',
  'GET /api/v1/transitions?within=10s',
  'GET /api/v1/hosts/web-1/metrics?metrics=load{cpu=0}&start=-1m&step=10s&fn=avg',
  'GET /prometheus/api/v1/query_range?query=rate(load[1m])&start=1799999990&end=1800000010&step=5',
  'GET /prometheus/api/v1/label/host/values?match[]={region="eu"}&limit=5',
];

export const brokerParsers: readonly Parser[] = [
  ofText('HTTP requests to a broker', BROKER_REQUESTS, (request) => send(({ http }) => http(request))),
  ofBodies('JSON bodies for a broker', BROKER_REQUESTS, (request) => send(({ http }) => http(request))),
  // The first byte selects the method.
  ofBytes(
    'gRPC calls to a broker',
    METHODS.flatMap(({ samples }, number) => samples.map((sample) => Uint8Array.of(number, ...sample))),
    (bytes) => send(async ({ broker }) => METHODS[bytes[0] ?? 0]?.call(broker, bytes.subarray(1))),
  ),
  ofValues(
    'sessions of agents',
    [
      [FORWARDER, BATCH, { heartbeat: { sentAtMs: NOW, hostIds: ['web-2'] } }],
      [HELLO, { batch: { ...BATCH.batch, hosts: [] } }, { machines: { number: 1, answer: '{}' } }],
    ],
    (messages) => send(({ broker }) => report(broker, Array.isArray(messages) ? messages : [])),
  ),
];
