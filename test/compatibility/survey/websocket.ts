// Sends every operation of the dashboard's WebSocket, and notes the fields of the messages that come back.
import { once } from 'node:events';
import { WebSocket } from 'ws';
import { fieldsOf, type Names } from './names.ts';
import { HOST, METRIC } from './routes.ts';

const QUERY = { op: 'subscribe', metric: METRIC, fn: 'max', hosts: ['web-*'], windowMs: 60_000, everyMs: 1000 };
const PROMQL = 'system_memory_utilization_ratio';
const ROWS = { op: 'subscribe', hosts: [HOST], metrics: [METRIC], cursor: null, backfillMs: 60_000, events: true };

export interface WebSocketSurvey {
  /** True once a message has listed this alert among the ended ones. */
  hasSeenEnd(alertId: string): boolean;
  /** The messages are noted until this is called. */
  end(): void;
}

export async function surveyWebSocket(url: string, names: Names): Promise<WebSocketSurvey> {
  const address = `${url.replace('http', 'ws')}/api/v1/stream`;
  const [socket, binary] = [new WebSocket(address), new WebSocket(address, 'vedette.v1.proto')];
  await Promise.all([once(socket, 'open'), once(binary, 'open')]);
  binary.on('message', (_, isBinary) => names.add('websocket', isBinary ? [binary.protocol] : []));
  binary.send(JSON.stringify({ ...ROWS, id: 'rows' }));

  const send = (message: object) => socket.send(JSON.stringify(message));
  const ended = new Set<string>();
  socket.on('message', (text: Buffer) => {
    const message = JSON.parse(text.toString()) as {
      op: string;
      id?: string;
      cursor?: string;
      past?: { id: string }[];
    };
    for (const { id } of message.past ?? []) ended.add(id);
    names.add(`websocket ${message.op}`, fieldsOf(message));
    // An unknown operation or parameter only adds an error, so the absence of errors has a name, too.
    if (message.op === 'error' && message.id !== 'wrong') names.fail('websocket', text.toString());
    if (message.op === 'data' && message.id === 'every') send({ op: 'ack', id: 'every', cursor: message.cursor });
  });
  send({ ...ROWS, id: 'every', delivery: 'every', window: 100 });
  send({ ...ROWS, id: 'latest', delivery: 'latest', maxRateHz: 1 });
  send({ op: 'update', id: 'latest', metrics: ['system.uptime'] });
  send({ op: 'unsubscribe', id: 'latest' });
  send({ ...QUERY, id: 'top', kind: 'topk', k: 3, order: 'asc', other: true });
  send({ ...QUERY, id: 'sum', kind: 'aggregate', by: 'region', stepMs: 10_000 });
  send({ ...ROWS, id: 'labelled', labels: { region: 'eu' } });
  send({ ...ROWS, id: 'unknown', metrics: ['unknown'], warnings: true });
  send({ op: 'subscribe', id: 'query', kind: 'promql', query: PROMQL, everyMs: 1000 });
  send({
    op: 'subscribe',
    id: 'range',
    kind: 'promql',
    query: PROMQL,
    windowMs: 60_000,
    stepMs: 1000,
    alignMs: 1000,
    largest: 1,
  });
  send({ op: 'subscribe', id: 'alerts', kind: 'alerts', everyMs: 1000 });
  send({ ...ROWS, id: 'wrong', delivery: 'never' });
  send({ op: 'ping' });
  return {
    hasSeenEnd: (alertId) => ended.has(alertId),
    end() {
      if (!names.problems.some((problem) => problem.startsWith('websocket:'))) names.add('websocket', ['(no errors)']);
      for (const each of [socket, binary]) each.terminate();
    },
  };
}
