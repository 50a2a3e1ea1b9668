// Tells without a login whether a server that listens is up, hangs, or turns clients away.
//
// Invariants
//   1. Silence is never a sign of life. If the probes know none of a server's answers, /proc decides.
//   2. A probe that the server may log, or that holds several connections, is sent rarely, unless /proc shows a reason.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type Probe, type Verdict, type Way, waysOf } from '../../../../core/host/services/probe.ts';
import { Crowd } from './crowd.ts';
import { activityOf, hasWaitingClients, isSuspended } from './host-signs.ts';
import type { Found } from './reader.ts';
import { type Outcome, type ProbePorts, sendProbe } from './send-probe.ts';

export interface ProberPorts extends ProbePorts {
  /** The directory that stands for `/`; '' except in tests. */
  readonly root: string;
}

const { retryMs, rareRetryMs } = limits.services;
const { firstWaitMs, loggedEveryMs, queue } = limits.services.probe;
const UP: Verdict = { kind: 'up' };
const CLOSES = 'it closes new connections without an answer';

export class Prober {
  readonly #probes: readonly Probe[];
  readonly #ports: ProberPorts;
  /** The key of the way that has had an answer. */
  way: string | undefined;
  #last: Outcome = UP;
  #sentAt: Millis = Number.NEGATIVE_INFINITY;
  readonly #crowd = new Crowd();
  #activity = '';
  #search = { of: '', failures: 0, dueAt: 0 };

  constructor(probes: readonly Probe[], ports: ProberPorts, way?: string) {
    this.#probes = probes;
    this.#ports = ports;
    this.way = way;
  }

  async ask(found: Found): Promise<Verdict> {
    if (isSuspended(this.#ports.root, found.pid)) return { kind: 'down', cause: 'its processes are suspended' };
    const addresses = found.endpoints ?? [found.address];
    const ways = waysOf(this.#probes, addresses);
    const way = ways.find(({ key }) => key === this.way);
    if (way === undefined) return (await this.#searchIfDue(ways, found)) ?? this.#watchQueue(addresses);
    const outcome = await this.#sendIfDue(way, found);
    if (outcome.kind === 'up' || outcome.kind === 'guarded') return UP;
    if ('cause' in outcome) return { kind: outcome.kind === 'refuses' ? 'refuses' : 'down', cause: outcome.cause };
    // Its configuration may have changed, for example to TLS. An empty probe would take a refusal for an answer.
    const others = ways.filter((one) => one !== way && (outcome.kind !== 'closed' || one.probe.expect !== undefined));
    const verdict = await this.#searchIfDue(others, found);
    if (verdict !== undefined) return verdict;
    this.#last = outcome;
    // A forwarded port also closes connections if its server is down.
    if (outcome.kind === 'closed') return { kind: found.owner === undefined ? 'down' : 'refuses', cause: CLOSES };
    return outcome.kind === 'stalled' ? { kind: 'down', cause: 'it does not finish its answer' } : UP;
  }

  async #sendIfDue(way: Way, found: Found): Promise<Outcome> {
    const { clock, root } = this.#ports;
    const now = clock.monotonic();
    const { kind } = this.#last;
    const { logs = false, spare = 0 } = way.probe;
    const isCostly = spare > 0 || typeof logs === 'number';
    const isWell = kind === 'up' || kind === 'unfit' || kind === 'guarded';
    if (isCostly && (await this.#crowd.needsProbe(root, found, isWell, now)))
      return this.#send(way, limits.scrape.waitMs, 1 + spare);
    const everyMs = typeof logs === 'number' ? this.#pauseOf(found, 1000 * logs) : loggedEveryMs;
    const isRare = kind === 'guarded' || (isWell && logs !== false);
    if (isRare && now - this.#sentAt < everyMs && !hasWaitingClients(root, [way.address])) return this.#last;
    return this.#send(way, limits.scrape.waitMs);
  }

  /** A server that has run since the last reading needs no probe for a hang. */
  #pauseOf({ pid }: Found, stillMs: Millis): Millis {
    const before = this.#activity;
    this.#activity = activityOf(this.#ports.root, pid);
    return this.#activity === before ? stillMs : Number.POSITIVE_INFINITY;
  }

  async #send(way: Way, waitMs: Millis, connections = 1): Promise<Outcome> {
    this.#sentAt = this.#ports.clock.monotonic();
    this.#last = await sendProbe(this.#ports, way, waitMs, connections);
    return this.#last;
  }

  async #searchIfDue(ways: readonly Way[], { pid }: Found): Promise<Verdict | undefined> {
    const now = this.#ports.clock.monotonic();
    const of = `${pid} ${ways.map(({ key }) => key).join()}`;
    const failures = of === this.#search.of ? this.#search.failures : 0;
    if (failures > 0 && now < this.#search.dueAt) return undefined;
    this.#search = { of, failures: failures + 1, dueAt: now + Math.min(retryMs * 2 ** failures, rareRetryMs) };
    return this.#findWay(ways);
  }

  async #findWay(ways: readonly Way[]): Promise<Verdict | undefined> {
    let silence: Outcome | undefined;
    for (const way of ways) {
      const outcome = await this.#send(way, firstWaitMs);
      if (outcome.kind === 'silent') silence = outcome;
      const verdict = outcome.kind === 'guarded' ? UP : outcome;
      if (verdict.kind !== 'up' && verdict.kind !== 'refuses' && verdict.kind !== 'down') continue;
      this.way = way.key;
      return verdict;
    }
    this.#last = silence ?? this.#last;
    return undefined;
  }

  /** A server that works empties its queue within milliseconds. */
  async #watchQueue(addresses: readonly string[]): Promise<Verdict> {
    const { clock, root } = this.#ports;
    if (this.#last.kind === 'silent') return { kind: 'down', cause: this.#last.cause };
    for (let look = 1; hasWaitingClients(root, addresses); look++) {
      if (look === queue.looks) return { kind: 'refuses', cause: 'new connections wait for it to accept them' };
      await new Promise<void>((resolve) => clock.after(queue.pauseMs, resolve));
    }
    return UP;
  }
}
