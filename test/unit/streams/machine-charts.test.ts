// level: slow
// runs: in spare time
// compile: never
// Charts are drawn from the definitions of the machines. UPDATE=1 writes the pictures in docs/machines.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type AnyStateMachine, setup } from 'xstate';
import { boxesIn } from '../../../src/actors/base/inspector/chart.ts';
import { arrowLines } from '../../../src/actors/base/inspector/chart-labels.ts';
import { describeChart } from '../../../src/actors/base/inspector/describe-chart.ts';
import { drawChart } from '../../../src/actors/base/inspector/draw-chart.ts';
import { layOutChart } from '../../../src/actors/base/inspector/lay-out-chart.ts';
import { answerMachines } from '../../../src/actors/base/inspector/machine-questions.ts';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { raftMachine } from '../../../src/machines/raft/raft-machine.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { arrowsTaken } from '../../../web/src/pages/inspector/arrows-taken.ts';
import { ALL_CHARTS } from '../../../src/actors/base/inspector/all-charts.ts';
import { findCharts } from '../../mutation/charts.ts';

const test = suite('machine charts');
const root = fileURLToPath(packageRoot);

const kettle = setup({
  types: { events: {} as { type: 'switchedOn' | 'boils' | 'lifted'; at: number } },
}).createMachine({
  id: 'kettle',
  initial: 'cold',
  on: { lifted: '.cold' },
  states: {
    cold: { on: { switchedOn: 'heating' } },
    heating: { description: 'The water gets warm.', on: { boils: 'hot' } },
    hot: { on: { switchedOn: 'heating' } },
  },
});

test('a chart from another process cannot put markup into the page', async () => {
  const chart = describeChart(kettle);
  const markup = '"><image onerror=alert(1) href=x>';
  const children = chart.root.children.map((box) => ({
    ...box,
    kind: markup as never,
    name: markup,
    description: markup,
  }));
  assert.not.match(drawChart(await layOutChart({ ...chart, root: { ...chart.root, children } })), '<image');
});

test('a chart without a prepared drawing can be drawn at run time', async () => {
  const clock = createVirtualClock();
  const inspector = createInspector({ clock });
  const running = runMachine(kettle, {
    id: 'kitchen/kettle',
    kind: 'kettle',
    input: undefined,
    clock,
    inspector,
    onEffect() {},
  });
  running.send({ type: 'switchedOn', at: 0 });
  const chart = answerMachines(inspector, clock, { about: 'chart', name: 'kettle' }) as ReturnType<
    typeof describeChart
  >;
  const svg = drawChart(await layOutChart(chart));
  for (const state of ['cold', 'heating', 'hot']) assert.match(svg, `data-state="${state}"`);
  assert.match(svg, 'The water gets warm.');
  const { transitions } = answerMachines(inspector, clock, { about: 'transitions', withinMs: 1_000 }) as {
    transitions: { from: string; to: string }[];
  };
  const [start, change] = transitions;
  assert.is(start?.to, 'cold');
  const path = arrowsTaken({ ...chart, svg }, change?.from ?? '', change?.to ?? '');
  assert.equal(
    path.map(({ from, to }) => [from, to]),
    [['cold', 'heating']],
  );
});

test('a change of role leads through the state that chooses the role', () => {
  const chart = { ...describeChart(raftMachine), svg: '' };
  const path = (from: string, to: string) => arrowsTaken(chart, from, to).map((arrow) => arrow.to);
  assert.equal(path('follower', 'preCandidate'), ['preCandidate']);
  assert.equal(path('candidate', 'leader.settling'), ['leader']);
  assert.equal(path('leader.settling', 'leader.serving'), ['leader.serving']);
  assert.equal(path('leader.serving', 'follower'), ['opening', 'follower']);
  assert.equal(path('storageUncertain', 'follower'), ['opening', 'follower']);
});

test('only the arrows of a real transition light up', () => {
  const chart = { ...describeChart(raftMachine), svg: '' };
  for (const from of ['unknown', 'replaced', '']) assert.equal(arrowsTaken(chart, from, 'follower'), []);
  const start = (event: string) => arrowsTaken(chart, 'leader.serving', 'follower', event)[0]?.from;
  assert.is(start('beat'), 'leader');
  assert.is(start('append'), ':any opening');
});

test('every role has a way out, and the reasons of one arrow are told apart', () => {
  const { arrows } = describeChart(raftMachine);
  for (const role of ['learner', 'removed', 'storageUncertain'])
    assert.ok(
      arrows.some(({ from }) => from === role),
      role,
    );
  const back = arrows.filter(({ from, to }) => from === 'preCandidate' && to === 'follower');
  assert.is(back.flatMap(arrowLines).join(' '), '• most refuse • votes for another • leader heard');
});

test('docs/machines has a current picture of every chart', async () => {
  const charts: AnyStateMachine[] = [];
  for (const { file, exported } of await findCharts(root))
    charts.push((await import(`${root}/${file}`))[exported] as AnyStateMachine);
  const described = charts.map(describeChart).sort((a, b) => (a.machine < b.machine ? -1 : 1));
  const files = new Map<string, string>();
  for (const chart of described) files.set(`${chart.machine}.svg`, drawChart(await layOutChart(chart), true));
  const entries = described.map(({ machine, root: box }) => {
    const states = boxesIn(box).filter(({ id, children }) => id !== '' && !id.includes(':') && children.length === 0);
    const rows = states.map(({ id, description }) => `| \`${id}\` | ${description} |`);
    return `## ${machine}\n\n${box.description}\n\n![${machine}](${machine}.svg)\n\n| state | |\n|---|---|\n${rows.join('\n')}\n`;
  });
  const introduction =
    'Every component of vedette is a statechart. These pictures are drawn from their definitions in `src/machines`. The dashboard shows\nthem live, under **Inspector**.\n';
  files.set('README.md', `# Machines\n\n${introduction}\n${entries.join('\n')}`);
  for (const [name, text] of files) {
    const path = `${root}/docs/machines/${name}`;
    if (process.env['UPDATE'] === '1') writeFileSync(path, text);
    const found = existsSync(path) ? readFileSync(path, 'utf8') : '';
    assert.ok(found === text, `docs/machines/${name} is out of date: UPDATE=1 npm test -- machine-charts`);
  }
});

test('`vedette statechart` has every chart of src/machines', async () => {
  const found = (await findCharts(root)).map(({ config }) => (config as { id: string }).id);
  assert.equal(ALL_CHARTS.map(({ id }) => id).sort(), found.sort());
});

test.run();
