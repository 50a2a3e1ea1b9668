// The programs of a host: their CPU and memory as stacks, and a table of the moment under the cursor.
import { createMemo, createSignal, For, Index, Show } from 'solid-js';
import './programs.css';
import { noteOf } from '../../../answers/answered.tsx';
import { LineChart } from '../../../charts/line-chart.tsx';
import type { TimeView } from '../../../charts/time-view.ts';
import { byteScale, decimal, type ValueScale } from '../../../charts/value-scale.ts';
import type { PanelSpec } from '../../../panels/panel-spec.ts';
import { bytes, day, duration, timeOfDay } from '../../../parts/format.ts';
import type { RuleDraft } from '../../../parts/rule-dialog.tsx';
import { rowAt, usualStep } from '../../../store/gaps.ts';
import { cores, OTHER, PROGRAM_METRICS, PROGRAM_NAME, type Resource, RESOURCES } from '../../../store/programs.ts';
import type { HostSource } from '../host-data.ts';
import { queryWriter } from '../host-queries.ts';
import { draftOf } from '../shown-host.ts';
import { useStepped } from '../stepped.ts';
import {
  askPrograms,
  NO_PROGRAMS,
  OTHER_KEY,
  type ProgramLine,
  programsIn,
  type ProgramTable,
  stackOf,
} from './program-data.ts';

const coreScale: ValueScale = { format: cores, roundUp: decimal, least: 0.1 };

export function Programs(props: {
  hostId: string;
  source: HostSource;
  view: TimeView;
  onAlert: (start: RuleDraft) => void;
}) {
  const { source, view } = props;
  const isPast = createMemo(() => source.isPast(view.range()));
  const past = useStepped(view, (range) => askPrograms(props.hostId, range), { isWanted: isPast, leastStep: 1 });
  const table = createMemo((): ProgramTable => {
    source.version();
    return isPast() ? (past.value() ?? NO_PROGRAMS) : programsIn(source.rows.between(...view.range()));
  });
  const loaded = () => (isPast() ? past.value()?.asked : undefined);
  const cpu = createMemo((before: ProgramLine[]) => stackOf(table(), 'cpu', before), []);
  const memory = createMemo((before: ProgramLine[]) => stackOf(table(), 'memory', [...cpu(), ...before]), []);
  const problem = () => (isPast() ? noteOf(past.answer(), 'the programs') : '');
  function explore(resource: Resource): PanelSpec {
    const step = loaded()?.step ?? 0;
    const write = queryWriter({ hostId: props.hostId, times: table().times, columns: [], step });
    const [metric, rest] = [PROGRAM_METRICS[resource], `${PROGRAM_METRICS[resource]}{${PROGRAM_NAME}=${OTHER}}`];
    // A program counts as 0 in the part of a step in which it is not listed.
    const mean = `${write('sum', metric)} / scalar(${write('count', rest)})`;
    return {
      kind: 'stack',
      queries: [{ promql: write('sum', metric) === write('avg', metric) ? write('avg', metric) : mean }],
    };
  }
  return (
    <Show when={table().programs.length > 0 || problem()}>
      <section class="programs" data-answer={isPast() ? past.answer().state : undefined}>
        <Show when={problem()}>
          <p class="notice">{problem()}</p>
        </Show>
        <div class="metric-charts">
          <div class="stacks">
            <LineChart
              title="Cores in use"
              form="stacked"
              scale={coreScale}
              times={table().times}
              loaded={loaded()}
              lines={cpu()}
              explore={explore('cpu')}
              onAlert={() => props.onAlert(draftOf(explore('cpu')))}
              view={view}
            />
            <LineChart
              title="Resident memory"
              form="stacked"
              scale={byteScale}
              times={table().times}
              loaded={loaded()}
              lines={memory()}
              explore={explore('memory')}
              onAlert={() => props.onAlert(draftOf(explore('memory')))}
              view={view}
            />
          </div>
          <Moment table={table()} step={loaded()?.step} view={view} />
        </div>
      </section>
    </Show>
  );
}

/** Like `top`, at the cursor, or else at the last row in the range. That is what a host did before it died. */
function Moment(props: { table: ProgramTable; step: number | undefined; view: TimeView }) {
  const [order, setOrder] = createSignal<Resource>('cpu');
  const rest = () => props.table.programs.find(({ key }) => key === OTHER_KEY);
  /** A host also has rows without programs, such as those of scrapes. */
  const rows = createMemo(() =>
    props.table.times.flatMap((_, row) => (Number.isFinite(rest()?.memory[row]) ? row : [])),
  );
  const times = createMemo(() => rows().map((row) => props.table.times[row] ?? 0));
  const row = createMemo(() => {
    const [from, to] = props.view.range();
    const time = props.view.cursor() ?? times().findLast((one) => one >= from && one <= to) ?? to;
    return rows()[rowAt(times(), time, usualStep(times(), props.step))] ?? -1;
  });
  const shown = createMemo(() => {
    const [first, second] = order() === 'cpu' ? (['cpu', 'memory'] as const) : (['memory', 'cpu'] as const);
    return props.table.programs
      .map((program) => ({ ...program, cpu: program.cpu[row()] || 0, memory: program.memory[row()] || 0 }))
      .filter(({ cpu, memory }) => cpu + memory > 0)
      .sort(
        (a, b) =>
          Number(a.key === OTHER_KEY) - Number(b.key === OTHER_KEY) || b[first] - a[first] || b[second] - a[second],
      );
  });
  const total = createMemo(() => shown().reduce((sum, program) => sum + program[order()], 0));
  const when = () => {
    const ms = 1000 * (props.table.times[row()] ?? props.view.cursor() ?? props.view.range()[1]);
    const step = props.step ?? 1;
    const time = `${day(ms) === day(Date.now()) ? '' : `${day(ms)} `}${timeOfDay(ms, step < 60)}`;
    return step > 1 ? `Mean of ${duration(step * 1000)} from ${time}` : `At ${time}`;
  };
  return (
    <section class="card panel moment">
      <header>
        <h2>{when()}</h2>
        <span class="muted small">
          {row() < 0 ? 'There are no rows of this time.' : 'Point at a chart to see another time.'}
        </span>
      </header>
      <div class="rows">
        <table>
          <thead>
            <tr>
              <th>Program</th>
              <th>Runs in</th>
              <td class="bar-cell" />
              <For each={RESOURCES}>
                {([resource, label]) => (
                  <th class="number" aria-sort={order() === resource ? 'descending' : 'none'}>
                    <button type="button" title={`Sort by ${label}`} onClick={() => setOrder(resource)}>
                      {resource === 'cpu' ? 'Cores' : label}
                    </button>
                  </th>
                )}
              </For>
            </tr>
          </thead>
          <tbody>
            <Index each={shown()}>
              {(program) => (
                <tr classList={{ muted: program().key === OTHER_KEY }}>
                  <td class="name" title={program().name}>
                    {program().name}
                  </td>
                  <td class="name muted" title={program().place}>
                    {program().place}
                  </td>
                  <td class="bar-cell">
                    <i style={{ transform: `scaleX(${program()[order()] / total() || 0})` }} />
                  </td>
                  <td class="number">{cores(program().cpu)}</td>
                  <td class="number">{bytes(program().memory)}</td>
                </tr>
              )}
            </Index>
          </tbody>
        </table>
      </div>
    </section>
  );
}
