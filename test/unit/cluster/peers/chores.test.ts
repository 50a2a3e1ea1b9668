import { Subject } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { repeatChore } from '../../../../src/actors/cluster/peers/chores.ts';
import type { Peers } from '../../../../src/actors/cluster/peers/peers.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

test('a chore rests while the broker is alone, and has its short interval from the moment at which a peer joins', () => {
  const clock = createVirtualClock();
  const peers = { views: [] as Peers['views'], changes: new Subject<void>() };
  const times: number[] = [];
  const chore = repeatChore({ peers, clock }, 500, () => times.push(clock.monotonic()));
  function change(...ids: string[]): void {
    peers.views = ids.map((id) => ({ id })) as unknown as Peers['views'];
    peers.changes.next();
  }

  clock.advance(11_000);
  change('b2');
  clock.advance(700);
  change('b2', 'b3');
  clock.advance(300);
  change();
  clock.advance(6_000);
  assert.equal(times, [5_000, 10_000, 11_500, 12_000, 17_000]);

  chore.cancel();
  change('b2');
  assert.is(clock.pending, 0);
});

test.run();
