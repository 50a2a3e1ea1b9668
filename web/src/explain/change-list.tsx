// The series that changed, in order, each with a small chart and its means before and during the range.
import { For, Show } from 'solid-js';
import { serviceTitle } from '../../../src/core/features/explain/service-titles.ts';
import { beforeAndDuring, scoreText } from '../../../src/core/features/explain/shown-values.ts';
import { hostPath, link } from '../frame/address.ts';
import type { Json } from '../parts/api.ts';
import { hostName } from '../store/host.ts';

type Change = Json<'Explanation'>['changes'][number];

const PROGRAM = 'process.executable.name';
const RESOURCES = new Map([
  ['process.cpu.usage', 'CPU'],
  ['process.memory.usage', 'memory'],
]);
/** Labels that do not tell the series of a host apart. */
const UNSHOWN: readonly string[] = ['vedette.derived_from', '__utf8__'];

/** A program is named first, and then its resource. Other series have their metric first. */
export function namesOf({ metric, labels, commonLabels }: Pick<Change, 'metric' | 'labels' | 'commonLabels'>): {
  readonly title: string;
  readonly detail: string;
} {
  const { [PROGRAM]: program, ...others } = labels;
  const shown = (some: Change['labels']) =>
    Object.entries(some).filter(([name]) => ![...UNSHOWN, ...commonLabels].includes(name));
  const valuesOf = (some: Change['labels']) => shown(some).map(([, value]) => value);
  const ofService = serviceTitle(metric, shown(labels));
  if (ofService !== null) return { title: ofService.title, detail: ofService.details.join(' · ') };
  const resource = RESOURCES.get(metric);
  if (program === undefined || resource === undefined) return { title: metric, detail: valuesOf(labels).join(' · ') };
  return { title: program, detail: [resource, ...valuesOf(others)].join(' · ') };
}

export function ChangeList(props: { changes: readonly Change[]; showsHosts: boolean }) {
  return (
    <table>
      <thead>
        <tr>
          <th>Series</th>
          <th class="trend">
            <span class="unseen">Trend</span>
          </th>
          <th class="number">Before</th>
          <th class="number">During</th>
          <th class="number wide-only">Score</th>
        </tr>
      </thead>
      <tbody>
        <For each={props.changes}>
          {(change) => (
            <tr data-notable={change.notable}>
              <th scope="row" title={change.metric}>
                <Show when={props.showsHosts}>
                  <a href={link(hostPath(change.hostId) + location.search)}>{hostName(change.hostId)}</a>{' '}
                </Show>
                <bdi>{namesOf(change).title}</bdi> <bdi class="muted">{namesOf(change).detail}</bdi>
              </th>
              <td class="trend">
                <Trend change={change} />
              </td>
              <td class="number muted">{beforeAndDuring(change)[0]}</td>
              <td class="number">{beforeAndDuring(change)[1]}</td>
              <td class="number muted wide-only">{scoreText(change.score)}</td>
            </tr>
          )}
        </For>
      </tbody>
    </table>
  );
}

const [WIDTH, HEIGHT] = [180, 26];
/** The range always has the last third, so that a short one can be seen. */
const BORDER = 120;

function Trend(props: { change: Change }) {
  const { trend } = props.change;
  // A host may have begun late, or have died early.
  const before = trend.before.slice(trend.before.findIndex((value) => value !== null));
  const during = trend.during.slice(0, trend.during.findLastIndex((value) => value !== null) + 1);
  const values = [...before, ...during].filter((value) => value !== null);
  const [low, high] = [Math.min(0, ...values), Math.max(0, ...values)];
  const y = (value: number) => HEIGHT - 2 - ((value - low) / (high - low || 1)) * (HEIGHT - 4);
  /** Parts without samples are passed over, because most are only the time between two scrapes. */
  const points = (parts: typeof before, from: number, to: number) =>
    parts.flatMap((value, at) => {
      const x = (part: number) => from + ((to - from) * part) / parts.length;
      return value === null ? [] : [`${x(at + 0.25)},${y(value)}`, `${x(at + 0.75)},${y(value)}`];
    });
  const [earlier, later] = [points(before, 0, BORDER), points(during, BORDER, WIDTH)];
  return (
    <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img">
      <title>The time before, and the range</title>
      <rect x={BORDER} width={WIDTH - BORDER} height={HEIGHT} />
      <polyline points={earlier.join(' ')} />
      <polyline class="during" points={[...earlier.slice(-1), ...later].join(' ')} />
    </svg>
  );
}
