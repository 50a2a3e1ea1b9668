// `vedette machines`: shows the running statecharts of brokers and agents.
import { machinesOf } from '../../actors/dashboard/brokers/broker-machines.ts';
import type { Arrow, Box, Chart } from '../../actors/base/inspector/chart.ts';
import { type AskMachines, gatherMachines, type MachineList } from '../../actors/base/inspector/machine-questions.ts';
import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import type { MachineDetail } from '../../streams/charts/inspector.ts';
import { listBrokers } from '../common/ask-brokers.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { adminCredentialsOf, credentialFlags } from '../common/connect.ts';
import { createFetchJson } from '../common/fetch-json.ts';
import { patiently } from '../common/patience.ts';
import { type Command, JSON_FLAG, type Values } from '../common/flags.ts';
import { type Paint, paintFor } from '../common/print/paint.ts';
import { jsonLine, printableValue } from '../common/print/printable.ts';
import { hint } from '../common/process/process.ts';
import { SUMMARIES } from '../summaries.ts';
import { print } from '../common/print/output.ts';

export const machinesCommand: Command = {
  name: 'machines',
  summary: SUMMARIES.machines,
  words: '[ID]',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    kind: { value: 'KIND', help: 'only this kind: broker raft host subscription peer session agent' },
    state: { value: 'STATE', help: 'only in this state' },
    json: JSON_FLAG,
  },
  run: runMachines,
};

const paint = paintFor(process.stdout);
async function runMachines(values: Values): Promise<number> {
  const [id, extra] = values.words;
  if (extra !== undefined)
    throw invalidArgument('words', `unexpected argument ${JSON.stringify(extra)}: vedette machines takes one ID`);
  const ask = await askBrokers(values);
  return id === undefined ? list(values, ask) : showOne(id, values.switch('json'), ask);
}

async function list(values: Values, ask: AskMachines): Promise<number> {
  const names = ['kind', 'state'] as const;
  const filter = Object.fromEntries(names.flatMap((name) => [[name, values.optional(name)]].filter(([, to]) => to)));
  const answer = (await ask({ about: 'machines', filter })) as MachineList;
  if (!answer.complete) hint('the list is incomplete: a broker or agent does not respond');
  if (values.switch('json')) {
    print(jsonLine(answer));
    return 0;
  }
  if (answer.machines.length === 0) {
    const { machines } = (await ask({ about: 'machines', filter: {} })) as MachineList;
    const kinds = [...new Set(machines.map(({ kind }) => kind))].sort().join(', ');
    throw new VedetteError('NOT_FOUND', `no statechart matches; the kinds are ${kinds}`);
  }
  const machines = printableValue(answer.machines);
  const width = Math.max(0, ...machines.map((machine) => machine.id.length));
  for (const { id, state, since } of machines)
    print(`${id.padEnd(width)}  ${state.padEnd(20)}  ${paint('dim', secondsSince(since))}\n`);
  return 0;
}

const secondsSince = (moment: number): string => `${Math.max(0, Math.round((Date.now() - moment) / 1000))} s`;

async function showOne(id: string, asJson: boolean, ask: AskMachines): Promise<number> {
  const machine = (await ask({ about: 'machine', id })) as MachineDetail;
  if (asJson) {
    print(jsonLine(machine, 2));
    return 0;
  }
  const chart = printableValue((await ask({ about: 'chart', name: machine.machine })) as Chart);
  const { state, since, transitions, endedAt } = printableValue(machine);
  const age = endedAt === undefined ? `for ${secondsSince(since)}` : `until it ended ${secondsSince(endedAt)} ago`;
  print(`${paint('bold', id)}  ${paint('green', state)} ${age}\n\n${chartText(chart, state, paint)}\n`);
  if (transitions.length === 0) print(paint('dim', 'No transitions yet.\n'));
  for (const { at, event, from, to } of transitions.slice(-RECENT)) {
    const time = new Date(at).toISOString().slice(11, 23);
    print(`${paint('dim', time)}  ${from} → ${paint('bold', to || 'the end')}  ${paint('dim', eventText(event))}\n`);
  }
  return 0;
}

const RECENT = 16;

/** `xstate.after.electionTimeout.raft.follower` → `after electionTimeout` */
const eventText = (event: string): string => event.replace(/^xstate\.after\.([^.]+)\..*/, 'after $1');

async function askBrokers(values: Values): Promise<AskMachines> {
  const credentials = adminCredentialsOf(values);
  const fetchEach = createFetchJson(credentials, limits.commands.eachMs);
  const brokers = await listBrokers(parseAddresses(values.text('brokers'), 'brokers'), credentials);
  const processes = brokers.map(({ brokerId, httpAddress }) =>
    machinesOf({ id: brokerId ?? '', httpAddress: httpAddress ?? '' }, (...request) =>
      patiently(fetchEach(...request)),
    ),
  );
  return gatherMachines(null, () => processes);
}

const REASONS_MAX = 3;

function chartText({ root, arrows }: Chart, active: string, paint: Paint): string {
  const paths = active.split(',');
  const isActive = (id: string) => paths.some((path) => path === id || path.startsWith(`${id}.`));
  const rows = rowsOf(root, 0);
  const width = Math.max(...rows.map(({ box, depth }) => 2 * depth + box.name.length));
  const arrowText = ({ to, reasons }: Arrow): string => {
    const words = [...new Set(reasons.map((reason) => reason.words).filter((text) => text !== ''))];
    const more = words.length > REASONS_MAX ? [`${words.length - REASONS_MAX} more`] : [];
    const why = [...words.slice(0, REASONS_MAX), ...more].join(', ');
    return `→ ${to}${why === '' ? '' : paint('dim', ` (${why})`)}`;
  };
  const lines = rows.flatMap(({ box, depth }) => {
    const indentation = '  '.repeat(depth);
    const name = box.name.padEnd(width - indentation.length);
    const leaving = arrows.filter(({ from }) => from === box.id).map(arrowText);
    const isCurrent = box.kind !== 'any' && isActive(box.id);
    const state = `${indentation}${isCurrent ? paint('green', '●') : ' '} ${isCurrent ? paint('bold', name) : name}`;
    const [first = '', ...others] = leaving;
    return [`${state}  ${first}`.trimEnd(), ...others.map((text) => `${' '.repeat(width + 4)}${text}`)];
  });
  return `${lines.join('\n')}\n`;
}

const rowsOf = ({ children }: Box, depth: number): { readonly box: Box; readonly depth: number }[] =>
  children.filter(({ kind }) => kind !== 'start').flatMap((box) => [{ box, depth }, ...rowsOf(box, depth + 1)]);
