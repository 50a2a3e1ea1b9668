// The controls that the rankings of hosts and of programs share. Their values are in the address.
import { For } from 'solid-js';
import { hostPath, query, setQuery } from '../../frame/address.ts';
import type { When } from '../../panels/panel-spec.ts';
import { MomentNotice } from '../../parts/moment-chooser.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { hostPathUntilMoment, moment } from '../../store/moment.ts';

export const WINDOWS = [
  [60, '1 min'],
  [300, '5 min'],
  [900, '15 min'],
  [3600, '1 h'],
  [86_400, '24 h'],
  [7 * 86_400, '7 d'],
  [30 * 86_400, '30 d'],
] as const;
export const FUNCTIONS = [
  ['avg', 'Mean'],
  ['max', 'Maximum'],
  ['min', 'Minimum'],
  ['p50', 'Median'],
  ['p95', '95th percentile'],
  ['p99', '99th percentile'],
  ['last', 'Latest'],
  ['stddev', 'Standard deviation'],
  ['rate', 'Rate per second'],
  ['increase', 'Increase'],
] as const;
const SUBJECTS = [
  ['hosts', 'Hosts'],
  ['programs', 'Programs'],
] as const;
const COUNTS = [5, 12, 25, 50, 100];
const [USUAL_WINDOW, USUAL_COUNT] = [300, 12];

export const ranksPrograms = (): boolean => query('programs') !== null;
export const chosenWindow = (): number =>
  WINDOWS.find(([seconds]) => String(seconds) === query('window'))?.[0] ?? USUAL_WINDOW;
export const chosenCount = (): number => COUNTS.find((k) => String(k) === query('k')) ?? USUAL_COUNT;

/** The path of a host's charts for the time of the ranking. */
export const rankedHostPath = (hostId: string): string =>
  moment() === null && query('window') !== null
    ? `${hostPath(hostId)}?window=${chosenWindow()}`
    : hostPathUntilMoment(hostId, chosenWindow());

/** The time of the ranking, for Explore. */
export function rankedTime(): When {
  const at = moment();
  return at === null ? chosenWindow() : [at - chosenWindow(), at];
}

export const PastNotice = () => (
  <MomentNotice other={['Hosts', '/hosts']}>
    The ranking is for the {WINDOWS.find(([seconds]) => seconds === chosenWindow())?.[1]} before.
  </MomentNotice>
);

export const SubjectChooser = () => (
  <Segmented
    label="Rank"
    choices={SUBJECTS}
    chosen={ranksPrograms() ? 'programs' : 'hosts'}
    onChoose={(subject) => setQuery(subject === 'hosts' ? { programs: null, total: null } : { programs: 'cpu' })}
  />
);

export const WindowChooser = () => (
  <Segmented
    label="Window"
    choices={WINDOWS}
    chosen={chosenWindow()}
    onChoose={(seconds) => setQuery({ window: seconds === USUAL_WINDOW ? null : String(seconds) })}
  />
);

export const CountChooser = (props: { label: 'Hosts' | 'Programs' | 'Workloads' }) => (
  <select aria-label={`${props.label} shown`} onChange={(event) => setQuery({ k: event.currentTarget.value })}>
    <For each={COUNTS}>
      {(k) => (
        <option value={k} selected={chosenCount() === k}>
          {k} {props.label.toLowerCase()}
        </option>
      )}
    </For>
  </select>
);
