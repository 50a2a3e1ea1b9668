// Runs on the leader of a shard: gives hosts without an agent the agent's main metrics, as further series (core/data/host-figures).
//
//   applied samples of an exporter ─▶ its host is due ─▶ once a second: its plan (figure-plan.ts) ─▶ records ─▶ proposer
//
// Invariant: a host has one pass at a time in the log. So the store has all earlier figures when a plan is made.
import { cached } from '../../../../core/base/cached.ts';
import type { HostRecord, SampleRecord } from '../../../../core/data/model/frame.ts';
import { mayHaveSource } from '../../../../core/data/host-figures/sources.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { Proposer } from '../proposer.ts';
import type { SchemaCache } from '../schemas.ts';
import type { SeriesLimits } from '../series/series-limits.ts';
import type { SeriesHost, SeriesStore } from '../series/series-store.ts';
import type { HotWindow } from '../shard.ts';
import { FigurePlan, type Filed } from './figure-plan.ts';
import { hasAgentLabels, hasMachineSeries } from './host-kind.ts';

export interface FigureDeriver {
  /** This broker became the leader, or no longer is. */
  begin(): void;
  end(): void;
  stored(samples: readonly SampleRecord[]): void;
}

export interface FigureDeriverPorts {
  readonly series: () => SeriesStore;
  readonly seriesLimits: () => SeriesLimits;
  readonly window: Pick<HotWindow, 'schemas'>;
  readonly hosts: ReadonlyMap<HostId, HostRecord>;
  readonly intern: SchemaCache['intern'];
  readonly propose: Proposer['propose'];
  /** Never rejects. */
  readonly filedCounters: (host: SeriesHost) => Promise<Filed>;
  readonly clock: Clock;
}

interface Planned {
  plan: FigurePlan | null;
  /** The numbers of the host's series, and the monotonic time, when the plan was made. */
  shape: string;
  plannedAt: Millis;
  /** The host's newest sample at the last pass that left nothing behind. */
  seenMs: Millis;
  /** The proposals and reads that are under way. */
  waits: number;
  /** Kept until the next pass, which may make a new plan. */
  filed?: Filed | undefined;
}

const { gatherMs, everyMs, replanMs, silentMs, samplesAtOnce } = limits.figures;
const NEVER: Millis = Number.NEGATIVE_INFINITY;

/** If an agent is stopped for good, the heartbeats of another program take over. */
function hasAgent(ports: FigureDeriverPorts, { id, newest }: SeriesHost): boolean {
  const record = ports.hosts.get(id);
  if (hasAgentLabels(record) && record?.isForwarded !== true) return true;
  const schemas = ports.window.schemas(id, newest - silentMs, Number.POSITIVE_INFINITY);
  return [...schemas].some(({ keys }) => keys.includes('system.cpu.utilization'));
}

export function createFigureDeriver(ports: FigureDeriverPorts): FigureDeriver {
  const { clock } = ports;
  const due = new Set<HostId>();
  let planned = new WeakMap<SeriesHost, Planned>();
  let isLeading = false;
  let timer: Timer | null = null;
  let passedAt = NEVER;

  function schedule(delayMs = Math.max(gatherMs, passedAt + everyMs - clock.monotonic())): void {
    if (isLeading && due.size > 0) timer ??= clock.after(delayMs, pass);
  }

  function pass(): void {
    timer = null;
    passedAt = clock.monotonic();
    let read = 0;
    for (const id of [...due]) {
      if (read >= samplesAtOnce) return schedule(1);
      due.delete(id);
      const host = ports.series().hosts.get(id);
      if (host !== undefined && ports.hosts.get(id)?.kind !== 'target' && !hasAgent(ports, host)) read += advance(host);
    }
    schedule();
  }

  /** @returns the work, in samples. */
  function advance(host: SeriesHost): number {
    const state = cached(planned, host, () => ({ plan: null, shape: '', plannedAt: 0, seenMs: NEVER, waits: 0 }));
    if (state.waits > 0) {
      due.add(host.id);
      return 0;
    }
    const now = clock.monotonic();
    const shape = `${host.series.size} ${host.activeSeries}`;
    // If the plan's exporter has fallen silent, another one may have to take over. A new plan would begin to wait for late inputs again.
    const isSilent = state.plan?.isBehind === false && host.newest - state.plan.newestMs > silentMs;
    const isOld = state.shape !== shape || (isSilent && now - state.plannedAt >= replanMs);
    const kept = isOld ? null : state.plan;
    const plan = kept ?? planOf(host, state);
    if (kept === null) Object.assign(state, { plan, shape, plannedAt: now });
    if (state.filed !== undefined) plan.resume(state.filed);
    else if (kept === null && host.floor !== null && plan.lacksCounters()) {
      state.waits++;
      void ports.filedCounters(host).then((filed) => Object.assign(state, { filed, waits: 0 }));
      due.add(host.id);
      return 4 * host.series.size;
    }
    state.filed = undefined;
    const { records, read } = plan.advance(now);
    if (plan.isBehind) due.add(host.id);
    else state.seenMs = host.newest;
    for (const record of records) {
      state.waits++;
      ports.propose({ rows: [], samples: [record], hosts: [] }, ({ outcome }) => {
        state.waits--;
        if (outcome === 'done' || !isLeading) return;
        state.plan = null;
        due.add(host.id);
        schedule();
      });
    }
    return read + (kept === null ? 4 * host.series.size : 0);
  }

  function planOf(host: SeriesHost, { seenMs }: Planned): FigurePlan {
    const store = ports.series();
    const [use, most] = [store.useOf(host.id), ports.seriesLimits()];
    // Figures are left out rather than refused: a refusal means that somebody has lost samples.
    const room = use.bytes >= most.bytes ? 0 : Math.min(most.perHost - use.ofHost, most.perBroker - use.ofBroker);
    return new FigurePlan(host, { store, intern: ports.intern, room, afterMs: seenMs });
  }

  return {
    begin() {
      isLeading = true;
      // The previous leader may not have got to the last samples.
      for (const [metric, definitions] of ports.series().index.metrics)
        if (mayHaveSource(metric.replaceAll('.', '_')))
          for (const { series } of definitions) for (const { host, isActive } of series) if (isActive) due.add(host.id);
      schedule(everyMs);
    },
    end() {
      isLeading = false;
      timer?.cancel();
      timer = null;
      due.clear();
      planned = new WeakMap();
    },
    stored(samples) {
      if (!isLeading) return;
      for (const { host, schema } of samples) if (hasMachineSeries(schema)) due.add(host);
      schedule();
    },
  };
}
