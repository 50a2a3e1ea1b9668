// Sends inputs to real processes: through a dashboard to its brokers, and to a broker's gRPC port. Only here do they pass the real transports,
// and so do the errors that quote them.
//
// No sample has an address, because the cluster would connect to whatever a change makes of it.
import { once } from 'node:events';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { Client, credentials, status } from '@grpc/grpc-js';
import WebSocket from 'ws';
import { METHODS } from '../../src/actors/base/api/grpc-methods.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import type { ClusterProcess } from '../support/cluster-process.ts';
import { callBroker } from '../support/grpc-call.ts';
import { BROKER_REQUESTS } from './broker-parsers.ts';
import { ofBodies, ofText, ofValues, type Parser } from './fuzz.ts';
import { DASHBOARD_REQUESTS } from './http-parser.ts';

const NOT_IMPLEMENTED = 501;

const attributes = [{ key: 'host.name', value: { stringValue: 'web-9' } }];
const point = { timeUnixNano: '1800000000000000000', attributes };
const metrics = [
  { name: 'load', unit: 's', gauge: { dataPoints: [{ ...point, asDouble: 1 }] } },
  {
    name: 'wait',
    histogram: {
      aggregationTemporality: 2,
      dataPoints: [{ ...point, count: 3, explicitBounds: [1], bucketCounts: [1, 2] }],
    },
  },
];
const OTLP = JSON.stringify({ resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }] });

const SUBSCRIPTIONS = [
  {
    op: 'subscribe',
    id: 'a',
    hosts: ['web-*'],
    metrics: ['load{cpu=0}'],
    backfillMs: 1_000,
    window: 1,
    warnings: true,
  },
  { op: 'subscribe', id: 'b', kind: 'topk', metric: 'load', labels: { region: 'eu' }, fn: 'max' },
  { op: 'subscribe', id: 'c', kind: 'promql', query: 'sum(load{a="b"})', windowMs: 60_000, stepMs: 1_000 },
  { op: 'update', id: 'a', hosts: ['db-1'], metrics: ['load'], maxRateHz: 1 },
  { op: 'ack', id: 'a', cursor: 'a' },
];

const REQUESTS = [
  ...DASHBOARD_REQUESTS,
  // Changes of the cluster and of tokens would make later requests fail.
  ...BROKER_REQUESTS.filter((request) => !/"url"|\/(?:receivers|cluster|tokens)\b/.test(request)),
  `POST /otlp/v1/metrics ${OTLP}`,
  'POST /otlp/v1/metrics {"a": NaN, "b": "😀😀😀"}',
  'GET /status/own/badge.svg?check=a',
];

const write = { format: vedette.v1.WriteFormat.OTLP_JSON, body: Buffer.from(OTLP).toString('base64') };
const frame = { hostId: 'web-9', timestampsMs: [1], columns: [{ metric: 'load', values: [1], kind: 1 }] };
/** The messages of one call of each method. */
const CALLS = {
  write: [write],
  aggregate: [{ metric: 'load', function: 'p99', groupBy: ['region'], labelFilters: { a: 'b' }, stepMs: 10_000 }],
  prometheus: [{ path: 'query', parameters: 'query=sum(load)' }],
  streamMetrics: [{ hostId: 'web-1', metrics: ['load{cpu=0}'], pageToken: '' }],
  reportMetrics: [{ hello: { agentId: 'a', labels: { a: 'b' } } }, { batch: { sequence: 1, frames: [frame] } }],
  Peer: [{ hello: { protocol: 1, brokerId: 'b9', clusterId: 'c' } }, { raft: { messages: [{ group: 1, term: 1 }] } }],
  InstallSnapshot: [
    { offer: { from: 'b9', to: 'broker-1', term: 1, header: 'AAAA', chunks: 1 } },
    { chunk: { crc: 1 } },
  ],
  SendPulses: [{ brokerId: 'b9' }],
};

function typeOf(path: string, body: string): string {
  if (/^\/(?:login|prometheus\/api\/v1\/query)/.test(path)) return 'application/x-www-form-urlencoded';
  return /\/write|^\/otlp/.test(path) && !body.startsWith('{') ? 'application/x-protobuf' : 'application/json';
}

/** Sends a request that is written as `METHOD PATH BODY`. Null if it is none. */
export async function sendRequest(url: string, request: string): Promise<{ status: number; text: string } | null> {
  const [, method, written, body = ''] = /^(GET|PUT|POST|DELETE) (\/\S*) ?([^]*)$/.exec(request) ?? [];
  if (written === undefined) return null;
  const path = written.replaceAll(/[^!-~]+/g, (part) => Buffer.from(part).toString('hex').replaceAll(/../g, '%$&'));
  const headers = { 'Content-Type': typeOf(path, body), 'Content-Length': Buffer.byteLength(body) };
  const [response] = (await once(httpRequest(url, { method, path, headers }).end(body), 'response')) as [
    IncomingMessage,
  ];
  return { status: response.statusCode ?? 0, text: await readText(response) };
}

/** Leaves out the messages that do not fit the type. */
function encoded(name: keyof typeof CALLS, messages: unknown): Uint8Array[] {
  const type = METHODS[name].request as unknown as typeof vedette.v1.WriteRequest;
  return [messages].flat().flatMap((message) => {
    try {
      return [type.encode(type.fromObject(message as object)).finish()];
    } catch {
      return [];
    }
  });
}

/** The cluster must be healthy. Then no input is a reason for an answer that blames the server. */
export function clusterParsers({ url, brokers }: Pick<ClusterProcess, 'url' | 'brokers'>) {
  const client = new Client(brokers[0] ?? '', credentials.createInsecure());

  async function overHttp(request: string): Promise<void> {
    const answer = await sendRequest(url, request);
    if (answer !== null && answer.status >= 500 && answer.status !== NOT_IMPLEMENTED)
      throw new Error(`status ${answer.status}: ${answer.text}`);
  }

  async function overWebSocket(messages: unknown): Promise<void> {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/api/v1/stream`);
    await once(socket, 'open');
    for (const message of [...[messages].flat(), { op: 'ping' }]) socket.send(JSON.stringify(message) ?? '');
    await new Promise<void>((resolve, reject) => {
      socket.on('close', (code) => (code === 1008 ? resolve() : reject(new Error(`closed with ${code}`))));
      socket.on('message', (data: Buffer) => {
        if (data.includes('"INTERNAL"')) reject(new Error(data.toString()));
        if (data.includes('"pong"')) resolve();
      });
    }).finally(() => socket.terminate());
  }

  const overGrpc = (name: keyof typeof CALLS) => async (messages: unknown) => {
    const { code, details } = await callBroker(client, METHODS[name].path, encoded(name, messages));
    if ([status.INTERNAL, status.UNKNOWN, status.UNAVAILABLE].includes(code))
      throw new Error(`${status[code]}: ${details}`);
  };

  const parsers: readonly Parser[] = [
    ofText('HTTP requests through a dashboard', REQUESTS, overHttp),
    ofBodies('JSON bodies through a dashboard', REQUESTS, overHttp),
    ofValues('messages on a WebSocket', [SUBSCRIPTIONS], overWebSocket),
    ...Object.entries(CALLS).map(([name, messages]) =>
      ofValues(`calls of ${name}`, [messages], overGrpc(name as keyof typeof CALLS)),
    ),
  ];
  return { parsers, client };
}
