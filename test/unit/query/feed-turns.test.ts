// A turn of a subscription takes only so many bytes, so the order of its feeds decides who waits.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createFeedTurns } from '../../../src/actors/query/subscriptions/feed-turns.ts';

test('busy feeds take turns at being first', () => {
  for (const names of ['ab', 'abcd']) {
    const firsts: string[] = [];
    const ports = {
      options: { every: true, rateHz: 0, until: null },
      feeds: { all: Array.from(names, (name) => ({ name })) },
      delivery: { addClusterEvents() {}, sendAll: ([first]: { name: string }[]) => firsts.push(first?.name ?? '') },
      status: { state: () => 'live', isSinkFull: () => false, isOver: () => false },
      clock: { monotonic: () => 0 },
    };
    const turns = createFeedTurns(ports as unknown as Parameters<typeof createFeedTurns>[0]);
    for (const _ of names) turns.next();
    assert.equal(firsts.sort().join(''), names);
  }
});

test.run();
