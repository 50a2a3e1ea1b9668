// A small network of Raft charts, without clock, disk or sockets. It carries out their effects (machines/raft/effects.ts) in the simplest
// way. Time stands still until `advance`. Messages wait until `deliver` or `settle`, and writes until `sync` or `settle`. After every step,
// the network checks the safety rules of Raft for all members, so tests need not check them.
import { strict as assert } from 'node:assert';
import type { BrokerId, LogIndex, Millis, Term } from '../../src/core/base/ids.ts';
import type { RaftContext, RaftOptions } from '../../src/machines/raft/context.ts';
import type { HardState, RaftEffect } from '../../src/machines/raft/effects.ts';
import type { RaftEvent } from '../../src/machines/raft/events.ts';
import {
  type Configuration,
  configurationAt,
  foundedBy,
  inForce,
  type MembershipTarget,
  type PlacedConfiguration,
  withEntries,
} from '../../src/machines/raft/membership.ts';
import type { RaftMessage, TermRun } from '../../src/machines/raft/messages.ts';
import { raftMachine } from '../../src/machines/raft/raft-machine.ts';
import { raftDecisions } from '../../src/machines/raft/vocabulary.ts';
import type { Untimed } from '../../src/streams/charts/run-machine.ts';
import { createStepper, type SteppedAction } from '../../src/streams/charts/stepper.ts';

export interface Entry {
  readonly term: Term;
  /** Empty for a no-op. */
  readonly data: string;
  readonly configuration?: Configuration;
}
interface Write {
  readonly intact?: boolean;
  readonly hard?: HardState;
  readonly compactTo?: { readonly index: LogIndex; readonly term: Term };
  readonly truncateAfter?: LogIndex;
  readonly entries?: readonly Entry[];
}
interface Letter {
  readonly message: RaftMessage;
  readonly entries: readonly Entry[];
}
export type UntimedEvent = Untimed<RaftEvent>;
export type Snapshot = ReturnType<ReturnType<typeof createStepper<typeof raftMachine>>['initial']>['snapshot'];

export interface Disk {
  hard: HardState;
  /** Includes the first `base` entries, which were compacted: the chart must not see them. */
  entries: Entry[];
  base?: LogIndex;
  /** The last entry of the newest snapshot, and the configuration there. */
  snapshot?: LogIndex;
  configuration?: PlacedConfiguration;
  intact?: boolean;
}

interface Member {
  readonly id: BrokerId;
  readonly disk: Disk;
  stepper: ReturnType<typeof createStepper<typeof raftMachine>>;
  snapshot: Snapshot;
  alive: boolean;
  /** Its writes are never synced, not even by `settle`. */
  diskHangs: boolean;
  /** The log in memory. The disk may be behind. */
  entries: Entry[];
  base: LogIndex;
  writes: {
    readonly at: Millis;
    readonly write: Write;
    readonly letters: Letter[];
    readonly last: { readonly index: LogIndex; readonly term: Term };
  }[];
  timer: { readonly id: string; readonly due: Millis; readonly type: string } | null;
  applied: Entry[];
  readonly refusals: string[];
  readonly readAnswers: Map<number, LogIndex | 'refused'>;
}

export const DEFAULTS: RaftOptions = {
  heartbeatMs: 50,
  electionMinMs: 250,
  electionMaxMs: 500,
  closedConnectionHint: true,
  diskTimeoutMs: 2_000,
  runId: 1,
  inflightMax: 64,
  inflightBytesMax: 4_194_304,
  uncommittedBytesMax: 33_554_432,
};

export interface ChartsOptions {
  readonly options?: Partial<RaftOptions>;
  readonly seed?: number;
  /** The terms of the entries in each member's log at the start. `hard` has each member's term and vote. */
  readonly logs?: Readonly<Record<string, readonly Term[]>>;
  readonly hard?: Readonly<Record<string, HardState>>;
  readonly watch?: (traceEvent: TraceEvent) => void;
  /** The voters that founded the group. Default: all. Other members have no configuration yet. */
  readonly founders?: readonly string[];
}

/** Reported to `watch`. */
export type TraceEvent =
  | {
      readonly kind: 'step';
      readonly name: BrokerId;
      /** Null at the start. */
      readonly event: RaftEvent | null;
      readonly before: Snapshot | null;
      readonly after: Snapshot;
      /** The `send` effects are followed by `sent` or `lost` when the messages leave. */
      readonly effects: readonly RaftEffect[];
    }
  /** A write is durable. `last`: the last entry of the log. */
  | {
      readonly kind: 'synced';
      readonly name: BrokerId;
      readonly hard: HardState | undefined;
      readonly last: { readonly index: LogIndex; readonly term: Term };
    }
  /** A message was sent. It will arrive, or it is lost. */
  | { readonly kind: 'sent' | 'lost'; readonly message: RaftMessage };

const effectsOf = (actions: readonly SteppedAction[]): readonly RaftEffect[] =>
  actions.filter(({ type }) => !type.startsWith('xstate.')) as unknown as RaftEffect[];

export const id = (name: string) => name as BrokerId;

export function runsOf(terms: readonly Term[], firstIndex = 1): TermRun[] {
  const runs: TermRun[] = [];
  terms.forEach((term, at) => {
    if (runs.at(-1)?.term !== term) runs.push({ first: firstIndex + at, term });
  });
  return runs;
}

export type Charts = ReturnType<typeof createCharts>;

export function createCharts(names: readonly string[], setup: ChartsOptions = {}) {
  const options = { ...DEFAULTS, ...setup.options };
  const { watch = () => {} } = setup;
  const ids = names.map(id);
  const members = new Map<string, Member>();
  const leaders = new Map<Term, BrokerId>();
  /** The commit index when each read was requested: the read must include these entries. */
  const floors = new Map<number, LogIndex>();
  const votes = new Map<string, BrokerId>();
  const committed: Entry[] = [];
  const cuts = new Set<string>();
  let transfers: { readonly from: BrokerId; readonly to: BrokerId; readonly term: Term }[] = [];
  const sent: RaftMessage[] = [];
  let letters: Letter[] = [];
  let isLost: (message: RaftMessage) => boolean = () => false;
  let at: Millis = 1_000;
  let nextBeat = at + options.heartbeatMs;
  let tickets = 0;
  let reads = 0;
  let seed = setup.seed ?? 1;

  function member(name: string): Member {
    const found = members.get(name);
    assert.ok(found, `there is no member ${name}`);
    return found;
  }

  // ---------------------------------------------------------------- the life of a member

  const placed = (entries: readonly Entry[], before: LogIndex): PlacedConfiguration[] =>
    entries.flatMap(({ configuration }, position) =>
      configuration === undefined ? [] : [{ index: before + position + 1, configuration }],
    );

  function configurationsOf(name: BrokerId, { configuration, entries, base = 0 }: Disk) {
    const founders = setup.founders?.map(id) ?? ids;
    const first = configuration === undefined ? foundedBy(founders.includes(name) ? founders : []) : [configuration];
    return withEntries(first, placed(entries.slice(base), base), Number.MAX_SAFE_INTEGER);
  }

  function boot(name: BrokerId, disk: Disk): void {
    const terms = disk.entries.map(({ term }) => term);
    const { base = 0, snapshot = 0 } = disk;
    const log = {
      firstIndex: base + 1,
      previousTerm: terms[base - 1] ?? 0,
      runs: runsOf(terms.slice(base), base + 1),
      lastIndex: terms.length,
    };
    const applied = committed[snapshot - 1]?.term === terms[snapshot - 1] ? Math.max(base, snapshot) : base;
    const stepper = createStepper(
      raftMachine,
      {
        self: name,
        configurations: configurationsOf(name, disk),
        intact: disk.intact ?? true,
        options: { ...options, runId: seed },
        ...disk.hard,
        log,
        applied,
        seed: seed++,
      },
      raftDecisions,
    );
    const first = stepper.initial();
    const fresh: Member = {
      id: name,
      disk,
      stepper,
      snapshot: first.snapshot,
      alive: true,
      diskHangs: false,
      entries: [...disk.entries],
      base,
      writes: [],
      timer: null,
      applied: committed.slice(0, applied),
      refusals: members.get(name)?.refusals ?? [],
      readAnswers: new Map(),
    };
    members.set(name, fresh);
    watch({ kind: 'step', name, event: null, before: null, after: first.snapshot, effects: effectsOf(first.actions) });
    carryOut(fresh, first.actions, null);
  }

  function step(name: string, untimed: UntimedEvent, carried: readonly Entry[] = []): void {
    const self = member(name);
    if (!self.alive) return;
    const snapshot =
      untimed.type === 'installSnapshot'
        ? { snapshotIndex: self.disk.snapshot ?? 0, snapshotConfiguration: self.disk.configuration }
        : {};
    const configurations = untimed.type === 'append' ? placed(carried, untimed.prevIndex) : [];
    const carriedConfigurations = configurations.length > 0 ? { configurations } : {};
    const pending = untimed.type === 'beat' && self.diskHangs ? { diskPendingMs: at - (self.writes[0]?.at ?? at) } : {};
    const event = { ...untimed, ...snapshot, ...carriedConfigurations, ...pending, at } as RaftEvent;
    const before = self.snapshot;
    const stepped = self.stepper.step(before, event);
    self.snapshot = stepped.snapshot;
    const effects = effectsOf(stepped.actions);
    watch({ kind: 'step', name: self.id, event, before, after: stepped.snapshot, effects });
    carryOut(self, stepped.actions, event, carried);
    checkStep(before.context, self);
  }

  function carryOut(
    self: Member,
    actions: readonly SteppedAction[],
    event: RaftEvent | null,
    carried: readonly Entry[] = [],
  ): void {
    const write: { -readonly [Key in keyof Write]: Write[Key] } = {};
    const sends: Extract<RaftEffect, { type: 'send' }>['params'][] = [];
    let through = 0;
    let restored: LogIndex | null = null;
    for (const action of actions) {
      if (action.type === 'xstate.cancel') self.timer = null;
      if (action.type === 'xstate.raise') {
        const {
          delay,
          id: timer,
          event: due,
        } = action.params as { delay?: number; id: string; event: { type: string } };
        if (delay !== undefined) self.timer = { id: timer, due: at + delay, type: due.type };
      }
      if (action.type.startsWith('xstate.')) continue;
      const effect = action as RaftEffect;
      if (effect.type === 'persist') write.hard = effect.params.hard;
      if (effect.type === 'compact') write.compactTo = { index: effect.params.through, term: effect.params.term };
      if (effect.type === 'restore') restored = effect.params.base;
      if (effect.type === 'sendSnapshot') transfers.push({ from: self.id, ...effect.params });
      if (effect.type === 'truncate') write.truncateAfter = effect.params.after;
      if (effect.type === 'append') write.entries = entriesOf(effect.params, event, carried);
      if (effect.type === 'send') sends.push(effect.params);
      if (effect.type === 'apply') through = effect.params.through;
      if (effect.type === 'markIntact') write.intact = true;
      if (effect.type === 'markUncertain') write.intact = false;
      if (effect.type === 'refuseProposal' || effect.type === 'refuseChange' || effect.type === 'endTransfer')
        self.refusals.push(effect.params.reason);
      if (effect.type === 'answerReads')
        for (const read of effect.params.reads) answerRead(self, read, effect.params.index);
      if (effect.type === 'refuseReads') for (const read of effect.params.reads) self.readAnswers.set(read, 'refused');
    }
    if (Object.keys(write).length > 0) put(self, write);
    for (const { message, when } of sends) post(self, message, when);
    if (restored !== null) restore(self, restored);
    if (through > 0) applyThrough(self, through);
  }

  function answerRead(self: Member, read: number, index: LogIndex): void {
    const floor = floors.get(read) ?? 0;
    assert.ok(
      index >= floor,
      `${self.id} answers read ${read} at entry ${index}, but ${floor} was committed before it`,
    );
    self.readAnswers.set(read, index);
  }

  function restore(self: Member, base: LogIndex): void {
    assert.ok((self.disk.snapshot ?? 0) >= base, `${self.id} has a snapshot that covers entry ${base}`);
    self.applied = committed.slice(0, base);
    step(self.id, { type: 'applied', index: base });
  }

  function entriesOf(
    { first, last, term, source, configuration }: Extract<RaftEffect, { type: 'append' }>['params'],
    event: RaftEvent | null,
    carried: readonly Entry[],
  ): Entry[] {
    if (source === 'noop') return [{ term, data: '' }];
    if (configuration !== undefined) return [{ term, data: '', configuration }];
    if (source === 'proposal') return carried.map(({ data }) => ({ term, data }));
    assert.equal(event?.type, 'append');
    return event?.type === 'append' ? carried.slice(first - event.prevIndex - 1, last - event.prevIndex) : [];
  }

  function put(self: Member, write: Write): void {
    change(self, write);
    const index = self.entries.length;
    const term = self.entries.at(-1)?.term ?? 0;
    assert.equal(
      index,
      self.snapshot.context.log.lastIndex,
      `${self.id}: the log of the chart ends where the real one does`,
    );
    self.writes.push({ at, write, letters: [], last: { index, term } });
  }

  function change(
    target: { entries: Entry[]; base?: LogIndex; hard?: HardState; intact?: boolean },
    { hard, intact, compactTo, truncateAfter, entries }: Write,
  ): void {
    if (compactTo !== undefined) {
      const { index, term } = compactTo;
      assert.ok(index <= committed.length, `compacted entry ${index} was committed`);
      if (target.entries[index - 1]?.term !== term) target.entries = committed.slice(0, index);
      target.base = index;
    }
    if (truncateAfter !== undefined) target.entries = target.entries.slice(0, truncateAfter);
    if (entries !== undefined) target.entries = [...target.entries, ...entries];
    if (hard !== undefined && 'hard' in target) target.hard = hard;
    if (intact !== undefined && 'hard' in target) target.intact = intact;
  }

  function post(self: Member, message: RaftMessage, when: 'now' | 'synced'): void {
    if (message.type === 'append' && message.lastIndex > message.prevIndex)
      assert.ok(message.prevIndex >= self.base, `${self.id} sends only entries that are in its log`);
    const carried = message.type === 'append' ? self.entries.slice(message.prevIndex, message.lastIndex) : [];
    const letter = { message, entries: carried };
    const waitsFor = when === 'synced' ? self.writes.at(-1) : undefined;
    if (waitsFor === undefined) send(letter);
    else waitsFor.letters.push(letter);
  }

  function send(letter: Letter): void {
    sent.push(letter.message);
    const { from, to } = letter.message;
    checkVote(letter.message);
    const arrives = !cuts.has(`${from}>${to}`) && !isLost(letter.message);
    watch({ kind: arrives ? 'sent' : 'lost', message: letter.message });
    if (arrives) letters.push(letter);
  }

  function applyThrough(self: Member, through: LogIndex): void {
    for (const entry of self.entries.slice(self.applied.length, through)) {
      const index = self.applied.length;
      if (committed[index] === undefined) committed.push(entry);
      assert.deepEqual(entry, committed[index], `${self.id} applies the same entry ${index + 1} as the others`);
      self.applied.push(entry);
    }
    assert.equal(self.applied.length, through, `${self.id} holds all entries up to its commit index`);
    step(self.id, { type: 'applied', index: through });
  }

  // ---------------------------------------------------------------- safety

  /** Even if a member loses its disk, a vote that it has given stays valid. */
  function checkVote(message: RaftMessage): void {
    if (message.type !== 'voteReply' || !message.granted) return;
    const key = `${message.from} in term ${message.term}`;
    const given = votes.get(key) ?? message.to;
    assert.equal(message.to, given, `${key} votes for one candidate only`);
    votes.set(key, message.to);
  }

  function checkStep(before: RaftContext, self: Member): void {
    const { term, commit, applied, log, durable } = self.snapshot.context;
    assert.ok(term >= before.term, `${self.id}: the term never decreases`);
    assert.ok(commit >= before.commit, `${self.id}: the commit index never decreases`);
    assert.ok(
      applied <= commit && commit <= log.lastIndex && durable <= log.lastIndex,
      `${self.id}: applied ≤ commit ≤ last`,
    );
    if (before.term === term && before.votedFor !== null) {
      assert.equal(self.snapshot.context.votedFor, before.votedFor, `${self.id}: one vote in term ${term}`);
    }
    if (!self.snapshot.matches('leader')) return;
    const leader = leaders.get(term) ?? self.id;
    assert.equal(leader, self.id, `term ${term} has one leader`);
    if (!leaders.has(term)) {
      leaders.set(term, self.id);
      // Leader completeness: a new leader's log holds every entry that was ever applied anywhere.
      assert.deepEqual(
        self.entries.slice(0, committed.length),
        committed,
        `${self.id}, the leader of term ${term}, holds all committed entries`,
      );
    }
  }

  // ---------------------------------------------------------------- time, disks and network

  function sync(name: string): void {
    const self = member(name);
    const writes = self.writes;
    self.writes = [];
    writes.forEach(({ write, letters: waiting, last }, position) => {
      change(self.disk, write);
      watch({ kind: 'synced', name: self.id, hard: write.hard, last });
      waiting.forEach(send);
      const isCutSince = writes
        .slice(position + 1)
        .some((later) => (later.write.truncateAfter ?? Number.POSITIVE_INFINITY) < last.index);
      if (!isCutSince) step(name, { type: 'log.synced', ...last });
    });
  }

  /** Delivers the waiting messages, or only those that match, but not the messages that they cause. Returns how many. */
  function deliver(matches: (message: RaftMessage) => boolean = () => true): number {
    const chosen = letters.filter(({ message }) => matches(message));
    letters = letters.filter(({ message }) => !matches(message));
    for (const { message, entries } of chosen) step(message.to, message, entries);
    return chosen.length;
  }

  /** Syncs all writes and delivers all messages, until none are left. */
  function settle(): void {
    for (let round = 0; round < 10_000; round++) {
      for (const self of members.values()) if (self.alive && !self.diskHangs) sync(self.id);
      if (
        deliver() === 0 &&
        [...members.values()].every((self) => !self.alive || self.diskHangs || self.writes.length === 0)
      )
        return;
    }
    throw new Error('the network does not settle');
  }

  function fire(self: Member): void {
    const { timer } = self;
    assert.ok(timer, `${self.id} has a running timer`);
    self.timer = null;
    // The event type is internal to xstate.
    step(self.id, { type: timer.type } as unknown as UntimedEvent);
  }

  /** Lets time pass: beats and timers fire, and the network settles after each. */
  function advance(ms: Millis): void {
    const end = at + ms;
    for (;;) {
      const timers = [...members.values()].filter((self) => self.alive && self.timer !== null);
      const next = timers.sort((a, b) => (a.timer?.due ?? 0) - (b.timer?.due ?? 0))[0];
      const due = Math.min(next?.timer?.due ?? Number.POSITIVE_INFINITY, nextBeat);
      if (due > end) break;
      at = Math.max(at, due);
      if (due === nextBeat) {
        nextBeat += options.heartbeatMs;
        for (const self of members.values()) step(self.id, { type: 'beat' });
      } else if (next !== undefined) fire(next);
      settle();
    }
    at = end;
  }

  /** Skips the longest election timeout, and fires only this member's timer, so that the member asks for pre-votes. */
  function expire(name: string): void {
    const self = member(name);
    at += options.electionMaxMs;
    nextBeat = at + options.heartbeatMs;
    fire(self);
    assert.notEqual(role(name), 'follower', `${name} starts an election`);
  }

  function role(name: string): string {
    const { value } = member(name).snapshot;
    return typeof value === 'string' ? value : 'leader';
  }

  function crash(name: string): void {
    const self = member(name);
    self.alive = false;
    self.writes = [];
    self.timer = null;
    letters = letters.filter(({ message }) => message.to !== self.id);
  }

  for (const name of ids) {
    const entries = (setup.logs?.[name] ?? []).map((term, position) => ({ term, data: `${position + 1}@${term}` }));
    boot(name, { hard: setup.hard?.[name] ?? { term: entries.at(-1)?.term ?? 0, votedFor: null }, entries });
  }

  return {
    ids,
    sent,
    step,
    sync,
    deliver,
    settle,
    advance,
    expire,
    role,
    crash,
    member,
    get at() {
      return at;
    },
    /** Lets time pass without any events. */
    skip(ms: Millis): void {
      at += ms;
    },
    /** Fires the timer now. */
    timeout: (name: string): void => fire(member(name)),
    /** Starts an election and wins it. */
    elect(name: string): void {
      expire(name);
      settle();
      assert.equal(role(name), 'leader', `${name} wins the election`);
    },
    beat(...who: string[]): void {
      for (const name of who.length > 0 ? who : ids) step(name, { type: 'beat' });
    },
    propose(name: string, ...data: string[]): void {
      const bytes = data.reduce((sum, { length }) => sum + length, 0);
      step(
        name,
        { type: 'propose', ticket: ++tickets, count: data.length, bytes },
        data.map((text) => ({ term: 0, data: text })),
      );
    },
    read(name: string): number {
      floors.set(++reads, committed.length);
      step(name, { type: 'read', read: reads });
      return reads;
    },
    restart(name: string): void {
      crash(name);
      boot(id(name), member(name).disk);
    },
    /** Restarts with an empty disk, or with only the entries up to `kept`, and marks the storage as uncertain. */
    restartUncertain(name: string, kept: LogIndex = 0): void {
      crash(name);
      const { entries } = member(name).disk;
      boot(id(name), { hard: { term: 0, votedFor: null }, entries: entries.slice(0, kept), intact: false });
    },
    /** Requests a membership change. */
    change(
      name: string,
      target: Partial<Record<keyof MembershipTarget, readonly string[]>>,
      seen = inForce(member(name).snapshot.context.configurations).index,
    ): void {
      const { configuration } = inForce(member(name).snapshot.context.configurations);
      const {
        voters = configuration.voters,
        learners = configuration.learners,
        joining = configuration.joining,
      } = target;
      const others = [...new Set([...learners, ...joining])];
      const membership = { voters: voters.map(id), learners: others.map(id), joining: joining.map(id) };
      step(name, { type: 'changeMembership', ticket: ++tickets, seen, target: membership });
    },
    handOver(name: string, to: string): void {
      step(name, { type: 'transfer', to: id(to) });
    },
    configuration: (name: string): Configuration => inForce(member(name).snapshot.context.configurations).configuration,
    cut(from: string, to: string): void {
      cuts.add(`${from}>${to}`);
    },
    isolate(name: string): void {
      for (const other of ids) {
        cuts.add(`${name}>${other}`);
        cuts.add(`${other}>${name}`);
      }
      letters = letters.filter(({ message }) => message.from !== name && message.to !== name);
    },
    heal(): void {
      cuts.clear();
      isLost = () => false;
    },
    /** From now on, these messages are lost when they are sent. */
    lose(which: (message: RaftMessage) => boolean): void {
      isLost = which;
    },
    /** Discards the waiting messages, or only those that match. */
    drop(matches: (message: RaftMessage) => boolean = () => true): RaftMessage[] {
      const dropped = letters.filter(({ message }) => matches(message)).map(({ message }) => message);
      letters = letters.filter(({ message }) => !matches(message));
      return dropped;
    },
    /** The network delivers this message twice. */
    repeat(message: RaftMessage): void {
      letters.push(...letters.filter((letter) => letter.message === message));
    },
    waiting(): readonly RaftMessage[] {
      return letters.map(({ message }) => message);
    },
    /** Takes a snapshot of all applied entries, and compacts the log through `through`. */
    compact(name: string, through: LogIndex): void {
      const self = member(name);
      self.disk.snapshot = self.applied.length;
      self.disk.configuration = configurationAt(self.snapshot.context.configurations, self.applied.length);
      step(name, { type: 'compact', through });
    },
    /** Snapshot transfers that were requested and have not ended. */
    get transfers() {
      return transfers;
    },
    /** Ends all snapshot transfers, successfully or not, and tells the senders. */
    transfer(arrives = true): void {
      const ending = transfers;
      transfers = [];
      for (const { from, to, term } of ending) {
        const { snapshot = 0 } = member(from).disk;
        const target = member(to).disk;
        const { configuration } = member(from).disk;
        if (arrives && (target.snapshot ?? 0) < snapshot)
          Object.assign(target, { snapshot }, configuration === undefined ? {} : { configuration });
        step(from, { type: 'snapshot.sent', peer: to, term, index: arrives ? snapshot : null });
      }
    },
    context: (name: string): RaftContext => member(name).snapshot.context,
    terms: (name: string): readonly Term[] => member(name).entries.map(({ term }) => term),
    /** The client entries that this member applied, in order. */
    applied: (name: string): readonly string[] =>
      member(name)
        .applied.map(({ data }) => data)
        .filter((data) => data !== ''),
    leader: (): string | undefined => ids.find((name) => member(name).alive && role(name) === 'leader'),
    timerLeft: (name: string): number => (member(name).timer?.due ?? Number.POSITIVE_INFINITY) - at,
  };
}
