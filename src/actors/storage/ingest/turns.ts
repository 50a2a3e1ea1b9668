// Lets agents take turns, so that their rows wait on their own disks and not in the brokers. An agent that waits has a send window of 0,
// which every release obeys. It keeps its session and sends heartbeats, and none of its timeouts runs.
//
//   Hello ─▶ line ──a place is free──▶ turn ──acknowledged──▶ open: sends at will
//             ▲ ▲                      │ │                      │
//             │ └──has more to send────┘ ▼ the broker slows its agents
//             └──────── the pace ───── resting ◀────────────────┘
//
// Invariants
//   1. Only so many turns are in progress as the brokers finish quickly. So requests between brokers do not time out, and are not repeated.
//   2. The line is served in order. A turn that is not used, or does not end, gives up its place.
//   3. A seat's own calls never `tell` it, because its session is about to answer anyway.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Random } from '../../../streams/random.ts';

const { placesMin, placesShareMin, placesBytesMax, unusedTurnMs, turnMaxMs, strainedTimes, slowTurnMs, lateMs } =
  limits.pacing;
/** The weight of each batch in the mean size. */
const NEWEST_WEIGHT = 0.02;
const SHRINK = 0.7;
const GROW = 1.1;
/** With fewer turns than this in progress, an agent gets its usual window for its turn. */
const FEW_TURNS = 4;

export interface TurnsPorts {
  readonly clock: Clock;
  readonly random: Random;
  /** 0 while agents may send at will. */
  readonly paceMs: () => Millis;
  /** Called when there is something to watch: a line, or a batch. */
  readonly wake: () => void;
}

/** The part of one agent's session. */
export interface Seat {
  /** The send window for the agent. */
  window(usual: number): number;
  /** How long the broker makes the agent keep its rows. */
  heldMs(): Millis;
  arrived(): void;
  /** The oldest batch is acknowledged. @param hasMore true if it was so large that the agent is catching up. */
  acknowledged(hasMore: boolean, bytes: number): void;
  leave(): void;
}

interface Agent {
  readonly tell: () => void;
  /** When its unacknowledged batches have arrived. */
  readonly arrivals: Millis[];
  windowMax: number;
  /** The time at which its window became 0, and the length of the wait before. */
  heldSince: Millis;
  lastHeldMs: Millis;
  lineSince: Millis;
  turnSince: Millis;
  rest: Timer | null;
}

export class Turns {
  readonly #ports: TurnsPorts;
  readonly #all = new Set<Agent>();
  readonly #line = new Set<Agent>();
  readonly #places = new Set<Agent>();
  /** Those with unacknowledged batches. */
  readonly #sending = new Set<Agent>();
  #placesMax: number = placesMin;
  /** The mean size of recent batches. They grow with the time that agents wait. */
  #batchBytes = 0;
  /** True while turns are slow for all agents, and not only for those of one shard. */
  #isStuck = false;
  #quickAt: Millis = Number.NEGATIVE_INFINITY;
  #strainedAt: Millis = Number.NEGATIVE_INFINITY;
  #shrunkAt: Millis = Number.NEGATIVE_INFINITY;
  /** The turns that have ended since the last `adapt`. */
  #ended = { quick: 0, slow: 0 };

  constructor(ports: TurnsPorts) {
    this.#ports = ports;
  }

  /** @param tell sends the agent its new window. */
  join(tell: () => void): Seat {
    const now = this.#now();
    const times = { heldSince: now, lastHeldMs: 0, lineSince: now, turnSince: now };
    const agent: Agent = { tell, arrivals: [], windowMax: 0, rest: null, ...times };
    this.#all.add(agent);
    this.#enter(agent);
    return {
      window: (usual) => Math.min(usual, agent.windowMax),
      heldMs: () => Math.max(agent.lastHeldMs, agent.windowMax === 0 ? this.#now() - agent.heldSince : 0),
      arrived: () => this.#arrived(agent),
      acknowledged: (hasMore, bytes) => {
        this.#batchBytes += NEWEST_WEIGHT * (bytes - this.#batchBytes);
        this.#acknowledged(agent, hasMore);
      },
      leave: () => {
        agent.rest?.cancel();
        for (const set of [this.#all, this.#line, this.#places, this.#sending]) set.delete(agent);
        // When all sessions end at once, none of them is given a turn.
        if (this.#line.size > 0) this.#ports.wake();
      },
    };
  }

  get agents(): number {
    return this.#all.size;
  }

  get sending(): number {
    return this.#sending.size;
  }

  get waiting(): number {
    return this.#line.size;
  }

  /** How long the first in the line has waited. */
  lineMs(): Millis {
    const [first] = this.#line;
    return first === undefined ? 0 : this.#now() - first.lineSince;
  }

  /** The number of agents that have waited long for an acknowledgement. */
  countLate(): number {
    const before = this.#now() - lateMs;
    let late = 0;
    for (const { arrivals } of this.#sending) if ((arrivals[0] ?? 0) <= before) late++;
    return late;
  }

  /** Closes the windows of all agents that send at will. */
  restAll(): void {
    for (const agent of this.#all) {
      if (agent.windowMax === 0 || this.#places.has(agent)) continue;
      this.#rest(agent, this.#now());
      agent.tell();
    }
  }

  /**
   * Fits the number of places to the time that turns take. Most must be slow, or a shard without a leader would slow down the others.
   * @param isStrained false if no broker waits for its processor. Then disks or links are slow, and fewer places would not help.
   */
  adapt(isStrained: boolean): void {
    if (this.#ended.quick > 0) this.#quickAt = this.#now();
    this.#isStuck = isStrained || (this.#now() - this.#quickAt > lateMs && this.countLate() > 0);
    this.#expire();
    const { quick, slow } = this.#ended;
    this.#ended = { quick: 0, slow: 0 };
    if (isStrained && slow > quick) {
      // The turns that began before the last change say nothing about it.
      if (this.#now() - this.#shrunkAt >= lateMs) {
        this.#placesMax *= SHRINK;
        this.#shrunkAt = this.#now();
      }
    } else if (this.#line.size > 0 && (quick > 0 || this.countLate() === 0)) this.#placesMax *= GROW;
    this.#boundPlaces(isStrained);
    this.#serve();
  }

  /** A broker that waits for a slower one is idle now and then. It may then add places, but not all at once. */
  #boundPlaces(isStrained: boolean): void {
    if (isStrained) this.#strainedAt = this.#now();
    const wasStrained = this.#now() - this.#strainedAt < limits.overload.recoveryMs;
    const agents = this.#all.size;
    const bySize = placesBytesMax / this.#batchBytes;
    const usualLeast = Math.max(placesMin, placesShareMin * agents);
    const least = wasStrained ? Math.min(usualLeast, bySize) : usualLeast;
    const most = isStrained ? Math.min(agents, bySize) : agents;
    this.#placesMax = Math.max(least, Math.min(this.#placesMax, most));
  }

  #now(): Millis {
    return this.#ports.clock.monotonic();
  }

  #arrived(agent: Agent): void {
    agent.arrivals.push(this.#now());
    this.#sending.add(agent);
    // An agent that had no row at the start of its turn takes a place again.
    if (agent.windowMax === 1) {
      agent.turnSince = this.#now();
      this.#places.add(agent);
    }
    this.#ports.wake();
  }

  #acknowledged(agent: Agent, hasMore: boolean): void {
    const arrivedAt = agent.arrivals.shift() ?? this.#now();
    if (agent.arrivals.length === 0) this.#sending.delete(agent);
    if (agent.windowMax === 0) return;
    if (this.#places.delete(agent)) {
      this.#ended[this.#now() - arrivedAt < slowTurnMs ? 'quick' : 'slow']++;
      this.#serve();
    }
    const isSlowing = this.#ports.paceMs() > 0;
    if (hasMore && (isSlowing || this.#line.size > 0)) {
      this.#hold(agent);
      this.#enter(agent);
    } else if (isSlowing) this.#rest(agent, arrivedAt);
    else {
      agent.windowMax = Number.POSITIVE_INFINITY;
      agent.lastHeldMs = 0;
    }
  }

  #hold(agent: Agent): void {
    agent.windowMax = 0;
    agent.heldSince = this.#now();
  }

  /** The length is random, because agents sample at the same instant. */
  #rest(agent: Agent, since: Millis): void {
    const { clock, random, paceMs } = this.#ports;
    this.#hold(agent);
    agent.rest = clock.after(Math.max(0, since + (0.5 + random.next()) * paceMs() - this.#now()), () => {
      if (this.#enter(agent)) agent.tell();
    });
  }

  /** @returns true if the agent's turn has begun. */
  #enter(agent: Agent): boolean {
    if (this.#line.size === 0 && !this.#hasPlace()) this.#expire();
    if (this.#line.size === 0 && this.#hasPlace()) {
      this.#begin(agent);
      return true;
    }
    agent.lineSince = this.#now();
    this.#line.add(agent);
    this.#ports.wake();
    return false;
  }

  #hasPlace(): boolean {
    return this.#places.size < this.#placesMax;
  }

  #begin(agent: Agent): void {
    const isQuiet = this.#ports.paceMs() === 0 && this.#line.size === 0 && this.#places.size < FEW_TURNS;
    agent.windowMax = isQuiet ? Number.POSITIVE_INFINITY : 1;
    agent.turnSince = this.#now();
    agent.lastHeldMs = agent.turnSince - agent.heldSince;
    this.#places.add(agent);
  }

  #serve(): void {
    for (const agent of this.#line) {
      if (!this.#hasPlace()) return;
      this.#line.delete(agent);
      this.#begin(agent);
      agent.tell();
    }
  }

  /** The agent keeps its window, so it still sends when it has a row. */
  #expire(): void {
    const stuckTimes = this.lineMs() > limits.pacing.longWaitMs ? limits.pacing.longWaitTimes : strainedTimes;
    const times = this.#isStuck ? stuckTimes : 1;
    for (const agent of this.#places) {
      const isUsed = agent.arrivals.length > 0;
      if (this.#now() - agent.turnSince < times * (isUsed ? turnMaxMs : unusedTurnMs)) continue;
      this.#places.delete(agent);
      if (isUsed) this.#ended.slow++;
    }
  }
}
