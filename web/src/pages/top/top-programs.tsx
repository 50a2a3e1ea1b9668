// The programs or workloads that use the most CPU or memory in the fleet.
import { createMemo, Index, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { createAnswer } from '../../answers/read.ts';
import { link, query, setQuery } from '../../frame/address.ts';
import { ExploreLink } from '../../panels/explore-link.tsx';
import { programValues, workloadValues } from '../../panels/fleet-queries.ts';
import { type Json, request } from '../../parts/api.ts';
import { count } from '../../parts/format.ts';
import { troubleOf, TroublePill } from '../../parts/host-state.tsx';
import { MomentChooser } from '../../parts/moment-chooser.tsx';
import { Notice } from '../../parts/problem.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { createHostStates } from '../../store/fleet.ts';
import { hostName } from '../../store/host.ts';
import { LONG_PATIENCE_MS, moment, rangeUntil } from '../../store/moment.ts';
import { amountOf, type Resource, RESOURCES, workloadName } from '../../store/programs.ts';
import {
  chosenCount,
  chosenWindow,
  CountChooser,
  PastNotice,
  rankedHostPath,
  rankedTime,
  SubjectChooser,
  WindowChooser,
} from './top-controls.tsx';
import { refreshMs } from './top-data.ts';
import { chosenLabels, LabelChooser, LabelNotice, labelsParameter } from './top-labels.tsx';

function programsPath(hostId: string): string {
  const path = rankedHostPath(hostId);
  return `${path}${path.includes('?') ? '&' : '?'}tab=programs`;
}

const GROUPINGS = [
  ['false', 'On each host'],
  ['true', 'Total'],
  ['workloads', 'Workloads'],
] as const;
const REFRESH_MIN_MS = 5_000;

type Program = Json<'Programs'>['programs'][number];
type Answer = Json<'Programs'> & { readonly by: Resource; readonly hasWorkloads: boolean };

/** The name of a line, and what follows it in small letters. */
function namesOf({ name, namespace, workload, container, unit }: Program, isWorkload: boolean): [string, string] {
  const place = workloadName(namespace, workload) || container || unit;
  return isWorkload ? [place, name] : [name, place];
}

function exploreSpec({ by, programs, hasWorkloads }: Answer, isTotal: boolean) {
  if (hasWorkloads)
    return workloadValues(
      by,
      programs.map(({ workload = '' }) => workload),
    );
  const hosts = isTotal ? [] : programs.map(({ hostId }) => hostName(hostId));
  return programValues(
    by,
    programs.map(({ name }) => name),
    hosts,
  );
}

const NoPrograms = (props: { hasWorkloads: boolean }) => (
  <section class="card empty">
    <h2>
      No host {query('labels') && 'with these labels '}has reported {props.hasWorkloads ? 'workloads' : 'programs'} in
      this time
    </h2>
    <p class="muted">
      Agents {props.hasWorkloads && 'on the nodes of Kubernetes '}report them, unless they run with{' '}
      <code>--programs off</code>.
    </p>
  </section>
);

export function TopPrograms() {
  const by = createMemo((): Resource => (query('programs') === 'memory' ? 'memory' : 'cpu'));
  const total = createMemo(() => GROUPINGS.find(([value]) => value === query('total'))?.[0] ?? 'false');
  const [window, k, until] = [createMemo(chosenWindow), createMemo(chosenCount), createMemo(moment)];
  const ranking = createAnswer({
    name: 'top programs',
    input() {
      const at = until();
      const range = at === null ? { start: `-${window()}s` } : rangeUntil(at, window());
      const grouping = total();
      const sums = grouping === 'workloads' ? ({ workloads: 'true' } as const) : { total: grouping };
      return { by: by(), ...sums, ...range, k: String(k()), ...labelsParameter(chosenLabels()) };
    },
    // The old answer stays until the new one arrives, so it needs its own unit.
    ask: async (asked, signal): Promise<Answer> => ({
      ...(await request('GET /api/v1/programs', { query: asked, signal })),
      by: asked.by,
      hasWorkloads: 'workloads' in asked,
    }),
    everyMs: () => (until() === null ? Math.max(REFRESH_MIN_MS, refreshMs(window())) : Infinity),
    patienceMs: LONG_PATIENCE_MS,
    keepsPrevious: true,
  });
  const answer = () => lastValue(ranking());
  const programs = () => answer()?.programs ?? [];
  const states = createHostStates(() => (until() === null ? programs().map(({ hostId }) => hostId) : []));
  const trouble = ({ hostId, hosts }: Program) => (hosts > 1 || until() !== null ? null : troubleOf(states(), hostId));
  const names = (program: Program) => namesOf(program, answer()?.hasWorkloads === true);

  return (
    <>
      <div class="head">
        <h1>Top</h1>
        <SubjectChooser />
        <Show when={programs().length > 0 && answer()}>
          {(found) => <span class="muted">mean use on {count(found().hostsConsidered, 'host')}</span>}
        </Show>
        <Show when={programs().length > 0 && answer()}>
          {(found) => <ExploreLink spec={exploreSpec(found(), total() === 'true')} when={rankedTime()} />}
        </Show>
        <div class="controls">
          <Segmented
            label="Resource"
            choices={RESOURCES}
            chosen={by()}
            onChoose={(programs) => setQuery({ programs })}
          />
          <Segmented
            label="Grouping"
            choices={GROUPINGS}
            chosen={total()}
            onChoose={(chosen) => setQuery({ total: chosen === 'false' ? null : chosen })}
          />
          <LabelChooser />
          <WindowChooser />
          <CountChooser label={total() === 'workloads' ? 'Workloads' : 'Programs'} />
          <MomentChooser step={window()} />
        </div>
      </div>
      <PastNotice />
      <LabelNotice />
      <Notice text={answer()?.estimateReason} />
      <Answered
        answer={ranking()}
        what="the programs"
        isNone={(found) => found.programs.length === 0}
        none={<NoPrograms hasWorkloads={total() === 'workloads'} />}
      >
        {() => (
          <section class="card race of-programs">
            <ol>
              <Index each={programs()}>
                {(program, at) => (
                  <li data-old={trouble(program()) !== null}>
                    <a class="lane" href={link(programsPath(program().hostId))}>
                      <span class="rank">{at + 1}</span>
                      <span class="who">
                        <b title={names(program()).join(' ')}>
                          {names(program())[0]} <span class="muted small">{names(program())[1]}</span>
                        </b>
                        <TroublePill trouble={trouble(program())} />
                      </span>
                      <span class="where" title={`The most on ${hostName(program().hostId)}`}>
                        {program().hosts > 1 ? count(program().hosts, 'host') : hostName(program().hostId)}
                      </span>
                      <span class="track">
                        <i style={{ transform: `scaleX(${(program().value ?? 0) / (programs()[0]?.value ?? 1)})` }} />
                      </span>
                      <span class="figure">{amountOf(answer()?.by ?? 'cpu', program().value ?? 0)}</span>
                    </a>
                  </li>
                )}
              </Index>
            </ol>
          </section>
        )}
      </Answered>
    </>
  );
}
