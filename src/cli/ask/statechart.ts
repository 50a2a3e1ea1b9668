// `vedette statechart`: prints the definitions of the statecharts for other tools. It needs no cluster.
import type { AnyStateMachine } from 'xstate';
import { describeChart } from '../../actors/base/inspector/describe-chart.ts';
import { mermaidOf } from '../../actors/base/inspector/mermaid.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { didYouMean } from '../../core/base/text/did-you-mean.ts';
import { ALL_CHARTS } from '../../actors/base/inspector/all-charts.ts';
import { runnableConfig, writtenConfig } from '../../streams/charts/chart-config.ts';
import { type Command, type Values } from '../common/flags.ts';
import { print } from '../common/print/output.ts';
import { jsonLine } from '../common/print/printable.ts';
import { SUMMARIES } from '../summaries.ts';

const CHARTS = ALL_CHARTS.toSorted((a, b) => (a.id < b.id ? -1 : 1));
const KINDS = CHARTS.map(({ id }) => id);

const FORMATS = new Map<string, (chart: AnyStateMachine) => string>([
  ['xstate', (chart) => jsonLine(runnableConfig(chart), 2)],
  ['stately', moduleOf],
  ['mermaid', (chart) => mermaidOf(describeChart(chart))],
]);

export const statechartCommand: Command = {
  name: 'statechart',
  summary: SUMMARIES.statechart,
  details: 'Without KIND, it lists the kinds. `vedette machines` shows the statecharts that run.',
  words: '[KIND]',
  flags: {
    format: {
      value: 'NAME',
      choices: [...FORMATS.keys()],
      default: 'xstate',
      help: "xstate (JSON for createMachine), stately (code for Stately's editor) or mermaid",
    },
    json: { help: 'print the list as JSON' },
  },
  async run(values) {
    print(values.words.length === 0 ? listOf(values) : chartOf(values));
    return 0;
  },
};

function listOf(values: Values): string {
  if (values.isSet('format')) throw invalidArgument('words', `--format needs a KIND: one of ${KINDS.join(', ')}`);
  const kinds = CHARTS.map(({ id, root }) => ({ kind: id, description: root.description ?? '' }));
  if (values.switch('json')) return jsonLine({ kinds });
  const width = Math.max(...KINDS.map(({ length }) => length));
  return kinds.map(({ kind, description }) => `${kind.padEnd(width)}  ${description}\n`).join('');
}

function chartOf(values: Values): string {
  const [kind = '', extra] = values.words;
  if (extra !== undefined)
    throw invalidArgument('words', `unexpected argument ${JSON.stringify(extra)}: vedette statechart takes one KIND`);
  const chart = CHARTS.find(({ id }) => id === kind);
  if (chart === undefined)
    throw invalidArgument('words', `unknown kind ${JSON.stringify(kind)}${didYouMean(kind, KINDS)}`);
  const name = values.text('format');
  const format = FORMATS.get(name);
  if (format === undefined)
    throw invalidArgument('format', `unknown --format ${JSON.stringify(name)}${didYouMean(name, [...FORMATS.keys()])}`);
  if (values.switch('json') && name !== 'xstate')
    throw invalidArgument('json', `--format ${name} is not JSON; leave out --json, or use --format xstate`);
  return format(chart);
}

/** Stately's editor imports a call of `createMachine`. It draws timers and guards without running them. */
function moduleOf(chart: AnyStateMachine): string {
  const config = JSON.stringify(writtenConfig(chart), null, 2);
  return `import { createMachine } from 'xstate';\n\nexport const machine = createMachine(${config});\n`;
}
