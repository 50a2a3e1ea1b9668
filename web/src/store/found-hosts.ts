// Keeps the result of a search for hosts up to date, on pages that do not follow the whole fleet.
import { type Accessor, createMemo } from 'solid-js';
import { type Answer, combine, lastValue, mapAnswer } from '../answers/answer.ts';
import { noteOf } from '../answers/answered.tsx';
import { createFleet } from './fleet.ts';
import { type Found, searchHosts } from './host-search.ts';
import type { Host } from './host.ts';
import { useTargetLabels } from './target-labels.ts';

const EVERY_MS = 15_000;

/** Asks nothing while the search is empty. @param until as for `useTargetLabels`. */
export function useFoundHosts(search: Accessor<string>, until: Accessor<number | null> = () => null) {
  const isWanted = createMemo(() => search().trim() !== '');
  const fleet = createFleet({ everyMs: EVERY_MS, isWanted });
  const targets = useTargetLabels(search, until, () => fleet.hosts);
  const answer = createMemo(
    (): Answer<Found<Host>> =>
      mapAnswer(combine({ list: fleet.list(), labels: targets() }), ({ list, labels }) =>
        searchHosts(list.hosts, search(), labels),
      ),
  );
  return {
    answer,
    /** Null until the search has a result. */
    found: (): Found<Host> | null => lastValue(answer()) ?? null,
    problem: (): string => noteOf(answer(), 'the hosts'),
  };
}
