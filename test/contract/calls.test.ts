// Every call of the table (api/grpc-methods.ts) reaches its handler in the same way over gRPC and in the simulator.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { createMemoryClient } from '../../scenarios/engine/world/memory-client.ts';
import type { AdminService } from '../../src/actors/base/api/admin-service.ts';
import { type CallName, CALLS } from '../../src/actors/base/api/grpc-methods.ts';
import type { CallClient } from '../../src/actors/base/api/monitor-client.ts';
import { type CallContext, handlersOf, type MonitorService } from '../../src/actors/base/api/monitor-service.ts';
import { createMonitorClients } from '../../src/actors/transports/grpc/grpc-client.ts';
import { createGrpcPeers } from '../../src/actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../../src/actors/transports/grpc/grpc-server.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { createClockView } from '../../src/streams/time/clock-view.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { until } from '../support/until.ts';

const test = suite('calls');
const received = new Map<CallName, CallContext>();
const service = handlersOf(CALLS, (name, _, context) => {
  received.set(name, context);
  return new Promise<never>(() => {});
}) as MonitorService;

async function cancelEveryCall(client: CallClient): Promise<void> {
  received.clear();
  for (const name of Object.keys(CALLS) as CallName[]) {
    const caller = new AbortController();
    const request = CALLS[name].request.decode(new Uint8Array()) as never;
    const outcome = client[name](request, { forwarded: true, signal: caller.signal }).then(String, String);
    await until(`${name} arrives`, () => received.has(name));
    assert.is(received.get(name)?.forwarded, true, name);
    caller.abort('the caller has left');
    await until(`${name} is cancelled`, () => received.get(name)?.signal?.aborted === true);
    assert.is(await outcome, 'the caller has left', name);
  }
}

test('over gRPC, a handler learns that a call was passed on, and that its caller has left', async () => {
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const peers = createGrpcPeers('b1' as BrokerId);
  const server = await startGrpcServer({ address, service, admin: {} as AdminService, peers });
  const clients = createMonitorClients();
  try {
    await cancelEveryCall(clients.get(address));
  } finally {
    clients.close();
    await new Promise<void>((done) => server.stop(done));
  }
});

test('in the simulator, too', async () => {
  const clock = createClockView(createRealClock());
  const machine = { running: { broker: { service }, clock }, breaks: new Set<() => void>() };
  await cancelEveryCall(createMemoryClient(clock, 'b1', machine, () => 'test'));
});

test.run();
