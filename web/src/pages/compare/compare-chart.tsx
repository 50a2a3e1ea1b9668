// One metric, with a line for each host. It has the same values as Top and the heat map, and requests them only while it is on the screen.
import { createMemo, createSignal, onMount, Show } from 'solid-js';
import { noteOf } from '../../answers/answered.tsx';
import { type Line, LineChart } from '../../charts/line-chart.tsx';
import { watchVisible } from '../../charts/on-screen.ts';
import { strokeOf } from '../../charts/strokes.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { shareScale } from '../../charts/value-scale.ts';
import { metricLines } from '../../panels/fleet-queries.ts';
import { request } from '../../parts/api.ts';
import { count } from '../../parts/format.ts';
import { hostName } from '../../store/host.ts';
import { aggregatedAs, type Metric, metricScale } from '../../store/metrics.ts';
import { isByMinutes } from '../../store/moment.ts';
import { onSteps } from '../../store/steps.ts';
import type { PastRange } from '../host/past.ts';
import { useStepped } from '../host/stepped.ts';

const NAMES_SHOWN = 5;

/** @param props.hostIds must not change. A host's place in it gives the host the same line in all charts. */
export function CompareChart(props: { metric: Metric; hostIds: readonly string[]; view: TimeView }) {
  let place!: HTMLDivElement;
  const { metric, hostIds, view } = props;
  const [isVisible, setVisible] = createSignal(false);
  onMount(() => watchVisible(place, setVisible));

  async function ask({ start, end, step }: PastRange, signal: AbortSignal) {
    const to = view.range()[1];
    // The last step of a fixed range must not have later samples.
    const endMs = view.isLive() || isByMinutes(to) ? end * 1000 - 1 : Math.round(Math.min(to, end) * 1000) - 1;
    const range = { start: `${start * 1000}`, end: `${endMs}`, step: `${step}s` };
    const query = { metric: aggregatedAs(metric), fn: metric.fn, by: 'host', hosts: hostIds.join(), ...range };
    const found = await request('GET /api/v1/aggregate', { query, signal });
    const times = Array.from({ length: Math.round((end - start) / step) }, (_, at) => start + at * step);
    const lines = hostIds.flatMap((hostId, at): Line[] => {
      const line = found.series.find(({ group }) => group['host'] === hostId);
      if (line === undefined) return [];
      const steps = line.timestamps.map((ms) => Math.round((ms / 1000 - start) / step));
      return [{ name: hostName(hostId), ...strokeOf(at), points: onSteps(steps, line.values, times.length) }];
    });
    return { ...found, series: [], times, lines };
  }
  const { answer, value } = useStepped(view, ask, { isWanted: isVisible });
  const absent = createMemo(() => {
    const drawn = new Set(value()?.lines.map(({ name }) => name));
    const names = answer().state !== 'fresh' ? [] : hostIds.map(hostName).filter((name) => !drawn.has(name));
    if (names.length === 0) return '';
    return `No values of ${names.length > NAMES_SHOWN ? count(names.length, 'host') : names.join(', ')} in this time.`;
  });
  const estimate = () => (value()?.estimateReason ? `Estimate: ${value()?.estimateReason}.` : '');
  const note = () => noteOf(answer(), 'this chart') || `${absent()} ${estimate()}`.trim();
  const scale = metricScale(metric, undefined, metric.fn === 'rate');
  return (
    <div ref={place} data-metric={metric.id} data-answer={answer().state}>
      <LineChart
        title={metric.label}
        form="lines"
        scale={scale}
        top={scale === shareScale && metric.id !== 'cpu' ? 1 : undefined}
        times={value()?.times ?? []}
        isComplete
        lines={value()?.lines ?? []}
        view={view}
        hosts={hostIds.map(hostName)}
        explore={metricLines(metric, hostIds, { fn: metric.fn === 'rate' ? 'rate' : '' })}
        notes={
          <Show when={note()}>
            <p class="muted small">{note()}</p>
          </Show>
        }
      />
    </div>
  );
}
