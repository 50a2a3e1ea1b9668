// The states of a host's parts at the end of the visible range. The tabs need them for their marks, so they are always loaded.
import { type Accessor, createMemo } from 'solid-js';
import { type Answer, fresh } from '../../../answers/answer.ts';
import { type Range, type TimeView, visibleEnd } from '../../../charts/time-view.ts';
import { isForeign } from '../../../store/agent-series.ts';
import { PROGRAM_METRICS } from '../../../store/programs.ts';
import { type HostMetrics, LISTED } from '../metric-list.ts';
import { askLast, type LastValue } from '../past.ts';
import { useStepped } from '../stepped.ts';
import { arraysOf, brokenMountsOf, drivesOf, poolsOf } from './disks.ts';
import { scriptsOf } from './scripts.ts';
import { kernelStatesOf, linksOf, stuckProgramsOf } from './system.ts';
import { unitsOf } from './units.ts';

const NO_LISTS = fresh([]);
const PATIENCE_MS = 5_000;

/** Requests the last values of about a minute, which is the longest interval of an agent. */
function useLast(hostId: string, view: TimeView, isWanted: Accessor<boolean>, metrics: readonly string[]) {
  const lastSeconds = {
    range: (): Range => [visibleEnd(view) - 10, visibleEnd(view)],
    isLive: createMemo(() => view.isLive() || view.end() < view.range()[1]),
  };
  const last = useStepped(lastSeconds, (range) => askLast(hostId, metrics.join(), range), {
    isWanted,
    patienceMs: PATIENCE_MS,
  });
  const values = (): LastValue[] => (last.value() ?? []).filter((one) => !isForeign(one) && Number.isFinite(one.value));
  return { values, answer: (): Answer<unknown> => (isWanted() ? last.answer() : NO_LISTS) };
}

export function useStates(hostId: string, view: TimeView, metrics: Accessor<HostMetrics | null>) {
  const { values, answer } = useLast(hostId, view, () => metrics()?.hasLists === true, LISTED);
  const things = createMemo(() => {
    const all = values();
    return {
      units: unitsOf(all),
      stuck: stuckProgramsOf(all),
      mounts: brokenMountsOf(all),
      arrays: arraysOf(all),
      drives: drivesOf(all),
      pools: poolsOf(all),
      scripts: scriptsOf(all),
      links: linksOf(all),
      kernel: kernelStatesOf(all),
    };
  });
  const usePrograms = () => useLast(hostId, view, () => true, Object.values(PROGRAM_METRICS)).values;
  return { values, things, answer, usePrograms };
}
