// The hosts as cards and the table show them: live, or at a moment of the past (past-fleet.tsx).
import { type Accessor, type Component, createMemo, Show } from 'solid-js';
import type { SparkData } from '../../charts/sparkline.tsx';
import { DeleteHost } from '../../parts/delete-host.tsx';
import { HostNotes, isOld, stateOf } from '../../parts/host-state.tsx';
import { alertsOf } from '../../store/alerts.ts';
import { type Fleet, FLEET_SECONDS } from '../../store/fleet.ts';
import type { Host } from '../../store/host.ts';
import { newestMoment } from '../../store/newest-moment.ts';
import { gauge, withValues } from '../../store/points.ts';
import { type Figures, figuresOf, sortValue } from './figures.ts';

export interface ShownHost {
  readonly figures: Accessor<Figures>;
  readonly history: (figure: 'cpu' | 'memory') => SparkData;
  /** True if the figures are older than the time that the page shows. */
  readonly isOld: Accessor<boolean>;
  readonly Notes: Component;
}

export interface FleetView {
  readonly isLive: boolean;
  readonly hosts: Accessor<readonly Host[]>;
  readonly isLoaded: Accessor<boolean>;
  readonly problem: Accessor<string | null>;
  /** Says which values are missing or estimated; '' if none are. */
  readonly notice: Accessor<string>;
  /** The length of the small charts, in seconds. */
  readonly seconds: number;
  /** The states by which hosts can be filtered. */
  readonly states: readonly string[];
  stateOf(host: Host): string;
  isIn(host: Host, state: string): boolean;
  /** Call it in the component of the host. */
  show(host: Host): ShownHost;
  hasFigures(host: Host): boolean;
  sortValue(host: Host, key: keyof Figures): number | null;
}

export const WITH_ALERTS = 'with alerts';

export function createLiveFleet(fleet: Fleet): FleetView {
  function show(host: Host): ShownHost {
    const { rows, version } = fleet.rowsOf(host.hostId);
    const figures = createMemo(() => {
      version();
      return figuresOf(rows);
    });
    const newestRow = createMemo(() => {
      version();
      return rows.times.at(-1) ?? 0;
    });
    const end = createMemo(() => newestMoment(host, newestRow()));
    return {
      figures,
      history(figure) {
        version();
        // A host that also reports by OTLP has rows without this metric.
        const points = gauge(rows.columns.get(`system.${figure}.utilization`)?.values ?? []);
        const { times, lines } = withValues(rows.times, [{ points }]);
        return { times, values: lines[0]?.points ?? [], end: end() };
      },
      isOld: () => isOld(host),
      Notes: () => (
        <>
          <HostNotes host={host} newestRowMs={newestRow() * 1000} />
          <Show when={stateOf(host) === 'offline'}>
            <DeleteHost class="plain" hostId={host.hostId} onDeleted={() => void fleet.reload()}>
              ×
            </DeleteHost>
          </Show>
        </>
      ),
    };
  }
  return {
    isLive: true,
    hosts: () => fleet.hosts,
    isLoaded: fleet.isLoaded,
    problem: () => (fleet.hosts.length === 0 ? fleet.problem() : null),
    notice: () => '',
    seconds: FLEET_SECONDS,
    states: ['online', 'suspect', 'stale', 'offline', 'unseen', 'removed', 'unknown', WITH_ALERTS],
    stateOf,
    isIn: (host, state) => (state === WITH_ALERTS ? alertsOf(host.hostId).length > 0 : stateOf(host) === state),
    show,
    hasFigures: ({ hostId }) => fleet.rowsOf(hostId).version() > 0,
    sortValue: ({ hostId }, key) => sortValue(fleet.rowsOf(hostId).rows, key),
  };
}
