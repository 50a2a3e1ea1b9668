// Keeps the result of a search for hosts up to date, on pages that do not follow the whole fleet.
import { type Accessor, createEffect, createMemo, createSignal } from 'solid-js';
import { messageOf } from '../parts/api.ts';
import { poll } from '../parts/poll.ts';
import type { Host } from './host.ts';
import { searchHosts } from './host-search.ts';
import { missingHosts, useTargetLabels } from './target-labels.ts';
import { fetchHosts } from './long-lists.ts';

const EVERY_MS = 15_000;

/** Asks nothing while the search is empty. @param until as for `useTargetLabels`. */
export function useFoundHosts(search: Accessor<string>, until: Accessor<number | null> = () => null) {
  const isNeeded = createMemo(() => search().trim() !== '');
  const [hosts, setHosts] = createSignal<readonly Host[] | null>(null);
  const [problem, setProblem] = createSignal('');
  async function load(): Promise<void> {
    try {
      const list = await fetchHosts();
      setHosts(list.hosts);
      setProblem(list.complete ? '' : missingHosts(list.reason));
    } catch (error) {
      setProblem(`The hosts cannot be searched: ${messageOf(error)}`);
    }
  }
  createEffect(() => isNeeded() && poll(() => EVERY_MS, load));
  const targets = useTargetLabels(search, until, () => hosts() ?? []);
  return {
    /** Null until the search has a result. */
    found: createMemo(() => {
      const [all, more] = [hosts(), targets()];
      return isNeeded() && all !== null && more !== null ? searchHosts(all, search(), more.labels) : null;
    }),
    problem: (): string => (isNeeded() ? problem() || (targets()?.problem ?? '') : ''),
  };
}
