// The messages that arrive over a link with faults.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createLinkFaults, type LinkFault } from '../../../src/actors/base/faults/link-faults.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

function linkWith(fault: Partial<LinkFault>) {
  const clock = createVirtualClock();
  const links = createLinkFaults(clock, createRandom('links'));
  const injected = links.inject('a', 'b', fault);
  const arrived: string[] = [];
  const { outbound } = links.connect('a', 'b', () => arrived.push('broken'));
  const send = (kind: string, bytes = 0) =>
    outbound.carry(() => arrived.push(kind), { kind, parts: [new Uint8Array(bytes)] });
  return { clock, injected, arrived, send };
}

test('nothing arrives if every packet is lost, and the connection breaks', () => {
  const { clock, arrived, send } = linkWith({ loss: 1 });
  send('first');
  clock.advance(60_000);
  assert.equal(arrived, ['broken']);
});

test('messages of Raft arrive twice, and others once', () => {
  const { clock, injected, arrived, send } = linkWith({ duplicate: 1 });
  send('raft');
  send('rpc');
  clock.advance(1);
  assert.equal(arrived, ['raft', 'raft', 'rpc']);
  assert.is(injected.touched, 1);
});

test('a large message takes longer over a narrow link', () => {
  const { clock, arrived, send } = linkWith({ bandwidth: 1_000 });
  send('small');
  send('large', 5_000);
  clock.advance(5_000);
  assert.equal(arrived, ['small']);
  clock.advance(1_000);
  assert.equal(arrived, ['small', 'large']);
});

test('when a fault is lifted, the waiting messages arrive at once, in order, and once', () => {
  for (const fault of [{ delayMs: 30_000 }, { loss: 0.999999 }, { cut: true }]) {
    const { clock, injected, arrived, send } = linkWith(fault);
    send('first');
    injected.lift();
    send('second');
    clock.advance(1);
    assert.equal(arrived, ['first', 'second']);
    clock.advance(60_000);
    assert.is(arrived.length, 2);
  }
});

test('if two cuts overlap, both count the messages that they hold back', () => {
  const links = createLinkFaults(createVirtualClock(), createRandom(1));
  const { outbound } = links.connect('a', 'b', () => {});
  const cuts = [links.inject('a', 'b', { cut: true }), links.inject('a', 'b', { cut: true })];
  outbound.carry(() => {});
  assert.equal(
    cuts.map(({ touched }) => touched),
    [1, 1],
  );
});

test.run();
