// The file systems of a host: a chart of their space, and a table. A host may have hundreds, so they are not among the live rows.
import { createMemo, createSignal, Index, Show } from 'solid-js';
import { AnswerNote } from '../../answers/answered.tsx';
import type { TimeView } from '../../charts/time-view.ts';
import { shareScale } from '../../charts/value-scale.ts';
import { promqlLabel } from '../../panels/promql-names.ts';
import { equals } from '../../panels/write-query.ts';
import { bytes, count, percent } from '../../parts/format.ts';
import { isForeign } from '../../store/agent-series.ts';
import { activeAlerts } from '../../store/alerts.ts';
import type { Column } from '../../store/host-rows.ts';
import type { Series } from '../../stream/rows.ts';
import { marksOfMetric } from './alert-marks.ts';
import { LINES_MAX } from './metric-lines.ts';
import { askLast, type LastValue } from './past.ts';
import { useStepped } from './stepped.ts';
import { askLines, SteppedChart } from './stepped-chart.tsx';

const NEARLY_FULL = 0.85;
const MOUNT = 'system.filesystem.mountpoint';
const USED = 'system.filesystem.utilization';
const FIELDS = {
  [USED]: 'used',
  'system.filesystem.usage': 'free',
  'system.filesystem.limit': 'size',
  'system.filesystem.readonly': 'readonly',
  'system.filesystem.forced_readonly': 'forced',
  'system.filesystem.unreadable': 'unreadable',
} as const;
const SELECTORS = Object.keys(FIELDS).join().replace('.usage', '.usage{system.filesystem.state=free}');

type Mount = { readonly path: string } & Partial<Record<(typeof FIELDS)[keyof typeof FIELDS], number>>;

const pathOf = ({ labels }: Pick<Series, 'labels'>): string => labels[MOUNT] ?? '?';

function mountsOf(values: readonly LastValue[]): Mount[] {
  const mounts = new Map<string, Mount>();
  for (const series of values.filter((one) => !isForeign(one))) {
    const path = pathOf(series);
    mounts.set(path, { path, ...mounts.get(path), [FIELDS[series.metric as keyof typeof FIELDS]]: series.value });
  }
  return [...mounts.values()];
}

const Fill = (props: { mount: Mount }) => (
  <Show
    when={props.mount.unreadable || props.mount.readonly}
    fallback={
      <span class="meter" data-full={(props.mount.used ?? 0) > NEARLY_FULL}>
        <i style={{ transform: `scaleX(${props.mount.used ?? 0})` }} />
      </span>
    }
  >
    <span class="pill" data-tone={props.mount.forced ? 'bad' : props.mount.unreadable ? 'warn' : ''}>
      {props.mount.unreadable ? 'unreadable' : 'read-only'}
    </span>
  </Show>
);

export function FileSystems(props: { hostId: string; view: TimeView; onAlert: () => void }) {
  const { answer, value } = useStepped(props.view, (range) => askLast(props.hostId, SELECTORS, range));
  const [showsAll, setShowsAll] = createSignal(false);
  const [chosen, setChosen] = createSignal<string | null>(null);
  /** Those with a problem first, then the fullest. Nothing can fill a read-only one. */
  const mounts = createMemo(() => {
    const alerted = new Set(
      activeAlerts().flatMap(({ hostId, labels }) => (hostId === props.hostId ? [labels[MOUNT]] : [])),
    );
    const weightOf = ({ path, used = 0, readonly, forced, unreadable }: Mount) =>
      (alerted.has(path) || forced || unreadable ? 2 : readonly ? -2 : 0) + Math.round(used * 100) / 100;
    return mountsOf(value() ?? []).sort((a, b) => weightOf(b) - weightOf(a) || (a.path < b.path ? -1 : 1));
  });
  const charted = createMemo(
    () =>
      chosen() ??
      mounts()
        .slice(0, LINES_MAX)
        .map(({ path }) => path)
        .join('\n'),
  );
  const title = () =>
    chosen() === null && mounts().length > LINES_MAX ? `Disk space · ${LINES_MAX} of ${mounts().length}` : 'Disk space';
  const isCharted = ({ series }: Column) => !isForeign(series) && charted().split('\n').includes(pathOf(series));
  return (
    <Show when={mounts().length > 0} fallback={<AnswerNote answer={answer()} what="the file systems" />}>
      <SteppedChart
        hostId={props.hostId}
        metric={USED}
        title={title()}
        ask={(range) => askLines(props.hostId, USED, 'max', range)}
        columns={(all) => all.filter(isCharted)}
        query={(write) => write('max', USED, chosen() === null ? '' : equals(promqlLabel(MOUNT), charted()))}
        nameOf={pathOf}
        scale={shareScale}
        top={1}
        view={props.view}
        alerts={marksOfMetric(USED, false, props.hostId)}
        onAlert={props.onAlert}
      />
      <section class="card panel mounts" data-answer={answer().state}>
        <header>
          <h2>File systems</h2>
          <Show when={mounts().length > LINES_MAX}>
            <span class="muted small">the fullest first; press one for its chart</span>
          </Show>
        </header>
        <AnswerNote answer={answer()} what="the file systems" />
        <div class="rows">
          <table>
            <thead>
              <tr>
                <th>Mounted at</th>
                <th class="number">Used</th>
                <td class="bar-cell" />
                <th class="number">Free</th>
                <th class="number">Size</th>
              </tr>
            </thead>
            <tbody>
              <Index each={showsAll() ? mounts() : mounts().slice(0, LINES_MAX)}>
                {(mount) => (
                  <tr>
                    <td class="name" title={mount().path}>
                      <button
                        type="button"
                        aria-pressed={chosen() === mount().path}
                        onClick={() => setChosen(chosen() === mount().path ? null : mount().path)}
                      >
                        <bdi>{mount().path}</bdi>
                      </button>
                    </td>
                    <td class="number">{percent(mount().used)}</td>
                    <td class="bar-cell">
                      <Fill mount={mount()} />
                    </td>
                    <td class="number">{bytes(mount().free)}</td>
                    <td class="number">{bytes(mount().size)}</td>
                  </tr>
                )}
              </Index>
            </tbody>
          </table>
        </div>
        <Show when={mounts().length > LINES_MAX && !showsAll()}>
          <button type="button" class="plain small" onClick={() => setShowsAll(true)}>
            Show {count(mounts().length - LINES_MAX, 'more file system')}
          </button>
        </Show>
      </section>
    </Show>
  );
}
