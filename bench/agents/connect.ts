// Starts the senders of a fleet, no faster than this process can connect them.
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { sleep } from '../support/children.ts';
import { now } from '../support/figures.ts';
import type { BenchHost } from './hosts.ts';
import type { Tally, Target } from './target.ts';

/** One thread makes the TLS handshakes of all agents. If it began more of them, agents would time out on their own work. */
const CONNECTING_MAX = 12;
const STARTS_PER_SECOND = { least: 10, most: 250 };

export async function connectAll(target: Target, hosts: readonly BenchHost[], tally: Tally): Promise<{ stop(): void }> {
  const clock = createRealClock();
  const senders: { stop(): void }[] = [];
  const began = now();
  for (const host of hosts) {
    const perSecond = () => STARTS_PER_SECOND[senders.length - tally.connected < CONNECTING_MAX ? 'most' : 'least'];
    while (now() < began + (senders.length * 1_000) / perSecond()) await sleep(2);
    senders.push(target.connect(host, { ...clock, now: () => clock.now() - host.lateMs }, tally));
  }
  return {
    stop() {
      for (const sender of senders) sender.stop();
    },
  };
}
