// The commands of Raft scripts. They run on the network of charts in raft-charts.ts. Members are named 1, 2, 3 …. Time stands
// still except in `campaign` and `advance`. Messages and writes wait until they are delivered or synced, or until `settle`.
//
//   add-nodes 3 [log.1=1,2*3] [term.1=2] [vote.1=2] [founders=1,2] [OPTION=NUMBER]   log: terms of the first entries, here 1 2 2 2
//   campaign 1              fires the timer of 1 after a long silence
//   timeout 1               fires the timer of 1 now
//   elect 1                 like `campaign`, then `settle`: 1 must win
//   propose 1 x y           one proposal of two entries
//   deliver [1->2] [TYPE] [first=1]   delivers waiting messages: all, or only those between these members (`*`: any), of this type,
//                           or the first ones. The messages that they cause are not delivered yet.
//   drop, repeat            like `deliver`, but discards the messages, or duplicates them
//   lose [1->2] [TYPE]      from now on such messages are lost when they are sent, until `heal`
//   sync 1                  makes the writes of 1 durable, and sends the messages that waited for them
//   hang 1, unhang 1        the disk of 1 syncs nothing, not even in `settle`
//   settle [1 2]            syncs and delivers until nothing is left to do, at all members or only at these
//   beat [1], skip 300      the heartbeat tick; time passes without events
//   advance 300             time passes, with beats and timers; the trace leaves out heartbeats
//   partition 1 [2], cut 1->2, heal
//   crash 1, restart 1      unsynced writes are lost
//   compact 1 through=5     1 takes a snapshot of its state, and removes entries up to 5 from its log
//   transfer [fails]        ends all snapshot transfers
//   read 1
//   change-members 1 [voters=1,2,4] [learners=5] [joining=4] [seen=3]   seen: index of the configuration that the request is based on
//   transfer-leadership 1 2
//   wipe 3                  3 restarts with an empty disk, and knows that it has lost data
//   closed 1 2, opened 1 2  1 notices that 2 has closed the connection, or that there is a new one
//   sent 1->2 last=3 bytes=90   reports the real end and size of a message that 1 sent
//   raft-log [1], state [1], members [1], status 1, messages, applied [1]   print the current state
//
// `quietly` before a command leaves out its trace. `fails` says that the command must fail; other failures end the script.
import type { LogIndex } from '../../src/core/base/ids.ts';
import type { RaftOptions } from '../../src/machines/raft/context.ts';
import type { RaftMessage } from '../../src/machines/raft/messages.ts';
import { type Charts, createCharts, DEFAULTS, type TraceEvent, id, type UntimedEvent } from './raft-charts.ts';
import type { Command } from './raft-script.ts';
import { entries, line, linesOf, membershipOf, messageLine, stateOf } from './raft-script-trace.ts';

type Run = (command: Command) => string[];
type Verb = (charts: Charts, command: Command, say: (text: string) => void) => void;

function wordAt({ verb, words }: Command, position: number): string {
  const word = words[position];
  if (word === undefined) throw new Error(`${verb} needs another argument`);
  return word;
}

function numberOf({ verb, options }: Command, name: string): number {
  const number = Number(options.get(name));
  if (Number.isNaN(number)) throw new Error(`${verb} needs ${name}=NUMBER`);
  return number;
}

/** Parses `1->2 append`, `1->*`, `*->3`, `vote`, or nothing for all messages. */
function messageFilter({ words }: Command): (message: RaftMessage) => boolean {
  const [from = '*', to = '*'] = words.find((word) => word.includes('->'))?.split('->') ?? [];
  const type = words.find((word) => !word.includes('->'));
  return (message) =>
    (from === '*' || message.from === from) &&
    (to === '*' || message.to === to) &&
    (type === undefined || message.type === type);
}

/** The named members; all if none are named. */
const named = (charts: Charts, { words }: Command): readonly string[] => (words.length > 0 ? words : charts.ids);

// ---------------------------------------------------------------- actions

function settleSome(charts: Charts, names: readonly string[]): void {
  for (;;) {
    const writers = names.filter((name) => charts.member(name).writes.length > 0 && !charts.member(name).diskHangs);
    for (const name of writers) charts.sync(name);
    const delivered = charts.deliver(({ to }) => names.includes(to));
    if (writers.length === 0 && delivered === 0) return;
  }
}

/** Cuts these members off from all others. */
function partition(charts: Charts, side: readonly string[]): void {
  for (const inside of side)
    for (const outside of charts.ids.filter((name) => !side.includes(name))) {
      charts.cut(inside, outside);
      charts.cut(outside, inside);
    }
  charts.drop(({ from, to }) => side.includes(from) !== side.includes(to));
}

function peer(type: 'peer.closed' | 'peer.opened'): Verb {
  return (charts, command) =>
    charts.step(wordAt(command, 0), { type, peer: id(wordAt(command, 1)) } satisfies UntimedEvent);
}

const idsOf = (text = '') => (text === '' ? [] : text.split(',').map(id));

const shortName = ({ from, to, type }: RaftMessage): string => `${from}->${to} ${type}`;

// ---------------------------------------------------------------- printing

function logLine(charts: Charts, name: string): string {
  const { log, durable, commit, applied } = charts.context(name);
  const begins = log.firstIndex > 1 ? `after ${log.firstIndex - 1}@${log.previousTerm}: ` : '';
  const rest = `${begins}${entries(log.runs, log.lastIndex)} durable ${durable} commit ${commit} applied ${applied}`;
  return line(name, 'log', null, rest);
}

function stateLine(charts: Charts, name: string): string {
  const { alive, snapshot } = charts.member(name);
  const { term, votedFor, leader } = snapshot.context;
  return line(name, alive ? stateOf(snapshot) : 'down', term, `vote ${votedFor ?? '-'} leader ${leader ?? '-'}`);
}

function progressLines(charts: Charts, name: string): string[] {
  const { leadership } = charts.context(name);
  if (leadership === null) return [`${name} does not lead`];
  return Object.entries(leadership.progress).map(([follower, { state, match, next, inflight, probing }]) => {
    const waits = probing ? ' waits' : '';
    const inFlight = inflight.map(({ last }): LogIndex => last);
    const window = inFlight.length > 0 ? ` in flight to ${inFlight.join(', ')}` : '';
    return line(`${name}:${follower}`, state, null, `match ${match} next ${next}${waits}${window}`);
  });
}

// ---------------------------------------------------------------- verbs

const VERBS: Readonly<Record<string, Verb>> = {
  campaign: (charts, command) => charts.expire(wordAt(command, 0)),
  timeout: (charts, command) => charts.timeout(wordAt(command, 0)),
  elect: (charts, command) => charts.elect(wordAt(command, 0)),
  propose: (charts, { words: [name = '', ...data] }) => charts.propose(name, ...data),
  deliver: (charts, command) => {
    const count = command.options.get('first');
    const now = charts.waiting().filter(messageFilter(command));
    const chosen = new Set(count === undefined ? now : now.slice(0, Number(count)));
    charts.deliver((message) => chosen.has(message));
  },
  drop: (charts, command, say) => {
    for (const message of charts.drop(messageFilter(command))) say(`${messageLine(message)}  (lost)`);
  },
  repeat: (charts, command, say) => {
    for (const message of charts.waiting().filter(messageFilter(command))) {
      charts.repeat(message);
      say(`${shortName(message)} is delivered twice`);
    }
  },
  lose: (charts, command) => charts.lose(messageFilter(command)),
  sync: (charts, command) => charts.sync(wordAt(command, 0)),
  hang: (charts, command) => {
    charts.member(wordAt(command, 0)).diskHangs = true;
  },
  unhang: (charts, command) => {
    charts.member(wordAt(command, 0)).diskHangs = false;
  },
  settle: (charts, { words }) => (words.length === 0 ? charts.settle() : settleSome(charts, words)),
  skip: (charts, command) => charts.skip(Number(wordAt(command, 0))),
  beat: (charts, { words }) => charts.beat(...words),
  advance: (charts, command) => charts.advance(Number(wordAt(command, 0))),
  partition: (charts, { words }) => partition(charts, words),
  cut: (charts, command) => {
    const [from = '', to = ''] = wordAt(command, 0).split('->');
    charts.cut(from, to);
  },
  heal: (charts) => charts.heal(),
  crash: (charts, command) => charts.crash(wordAt(command, 0)),
  restart: (charts, command) => charts.restart(wordAt(command, 0)),
  compact: (charts, command) => charts.compact(wordAt(command, 0), numberOf(command, 'through')),
  transfer: (charts, { words }) => charts.transfer(words[0] !== 'fails'),
  read: (charts, command) => {
    charts.read(wordAt(command, 0));
  },
  'change-members': (charts, { words, options }) => {
    const given = ['voters', 'learners', 'joining'].filter((part) => options.has(part));
    const target = Object.fromEntries(given.map((part) => [part, idsOf(options.get(part))]));
    const seen = options.get('seen');
    charts.change(words[0] ?? '', target, seen === undefined ? undefined : Number(seen));
  },
  'transfer-leadership': (charts, command) => charts.handOver(wordAt(command, 0), wordAt(command, 1)),
  wipe: (charts, command) => charts.restartUncertain(wordAt(command, 0)),
  closed: peer('peer.closed'),
  opened: peer('peer.opened'),
  sent: (charts, command) => {
    const [from = '', to = ''] = wordAt(command, 0).split('->');
    const weight = { lastIndex: numberOf(command, 'last'), bytes: numberOf(command, 'bytes') };
    charts.step(from, { type: 'append.sent', peer: id(to), term: charts.context(from).term, ...weight });
  },
  'raft-log': (charts, command, say) => named(charts, command).forEach((name) => say(logLine(charts, name))),
  state: (charts, command, say) => named(charts, command).forEach((name) => say(stateLine(charts, name))),
  members: (charts, command, say) =>
    named(charts, command).forEach((name) => say(line(name, 'members', null, membershipOf(charts.context(name))))),
  status: (charts, command, say) => progressLines(charts, wordAt(command, 0)).forEach(say),
  messages: (charts, _command, say) => charts.waiting().forEach((message) => say(messageLine(message))),
  applied: (charts, command, say) =>
    named(charts, command).forEach((name) => say(line(name, 'applied', null, charts.applied(name).join(' ')))),
};

// ---------------------------------------------------------------- setup

function optionsOf(options: Command['options']): Partial<RaftOptions> {
  const given = Object.entries(DEFAULTS).filter(([name]) => options.has(name));
  return Object.fromEntries(
    given.map(([name, defaultValue]) => {
      const text = options.get(name) ?? '';
      return [name, typeof defaultValue === 'boolean' ? text === 'true' : Number(text)];
    }),
  );
}

/** `1,2*3` means 1, 2, 2, 2. */
function termsOf(text: string): number[] {
  const parts = text === '' ? [] : text.split(',').map((part) => part.split('*').map(Number));
  return parts.flatMap(([term = 0, count = 1]) => Array.from({ length: count }, () => term));
}

function addNodes({ words, options }: Command, watch: (traceEvent: TraceEvent) => void): Charts {
  const names = Array.from({ length: Number(words[0]) }, (_, at) => String(at + 1));
  const logs: Record<string, number[]> = {};
  const hard: Record<string, { term: number; votedFor: ReturnType<typeof id> | null }> = {};
  for (const name of names) {
    const terms = termsOf(options.get(`log.${name}`) ?? '');
    logs[name] = terms;
    const term = Number(options.get(`term.${name}`) ?? terms.at(-1) ?? 0);
    const vote = options.get(`vote.${name}`);
    hard[name] = { term, votedFor: vote === undefined ? null : id(vote) };
  }
  const founders = options.has('founders') ? idsOf(options.get('founders')) : names;
  return createCharts(names, { options: optionsOf(options), logs, hard, founders, watch });
}

const isHeartbeat = (traceEvent: TraceEvent): boolean =>
  traceEvent.kind !== 'step' && traceEvent.kind !== 'synced' && traceEvent.message.type.startsWith('heartbeat');

/** Creates a group for one script. Each command returns its trace. */
export function createVerbs(): Run {
  let lines: string[] = [];
  let charts: Charts | null = null;
  let startedAt = 0;
  let printedAt = 0;
  let hidesHeartbeats = false;

  const say = (text: string): void => {
    lines.push(text);
  };

  function watch(traceEvent: TraceEvent): void {
    const traceLines = hidesHeartbeats && isHeartbeat(traceEvent) ? [] : linesOf(traceEvent);
    if (charts !== null && traceLines.length > 0 && charts.at !== printedAt) {
      printedAt = charts.at;
      say(`@ ${printedAt - startedAt} ms`);
    }
    traceLines.forEach(say);
  }

  function carryOut(command: Command): void {
    if (command.verb === 'add-nodes') {
      charts = addNodes(command, watch);
      startedAt = charts.at;
      printedAt = startedAt;
      return;
    }
    const verb = VERBS[command.verb];
    if (verb === undefined || charts === null) throw new Error(`unknown command, or no nodes yet: ${command.verb}`);
    hidesHeartbeats = command.verb === 'advance';
    verb(charts, command, say);
  }

  function fail(command: Command): void {
    try {
      carryOut(command);
    } catch (error) {
      say(`error: ${error instanceof Error ? error.message : String(error)}`);
      return;
    }
    throw new Error(`${command.verb} should have failed`);
  }

  return (command) => {
    lines = [];
    const [verb = '', ...words] = command.words;
    const inner = { ...command, verb, words };
    if (command.verb === 'fails') fail(inner);
    else carryOut(command.verb === 'quietly' ? inner : command);
    return command.verb === 'quietly' ? [] : lines;
  };
}
