// Lets the shards leave the hosts that are well out of the result for an alert rule.
//
// Invariants
//   1. A screen only permits. A broker that reads files returns all hosts.
//   2. A host is left out only by its whole value, never by a part of it.
//   3. A host in `kept` is missing only if it would be without the screen. Nothing follows from the absence of another one.
import { seriesIn, valueOf } from './cells.ts';
import type { ReduceRequest } from './request.ts';

export interface Screen {
  /** The hosts with a value above this limit are wanted, or with `isBelow` those below it. */
  readonly limit: number;
  readonly isBelow: boolean;
  /** The ids of the hosts that are wanted with any value. */
  readonly kept: string[];
}

/** Tests the cell of a host, which begins at `at`. */
export type HostTest = (host: string, cells: Float64Array, at: number) => boolean;

export const screenFrom = (message?: { [Field in keyof Screen]?: Screen[Field] | null } | null) =>
  message && { screen: { limit: message.limit ?? 0, isBelow: message.isBelow === true, kept: message.kept ?? [] } };

/** Undefined if all groups must be returned. With labels, a host may have several groups. */
export function hostTestOf(request: ReduceRequest): HostTest | undefined {
  const { screen, fn, by, labels, stepMs, top, splitHosts = [] } = request;
  const hasOneCell = by.join() === 'host' && stepMs === null && Object.keys(labels).length === 0;
  if (screen === undefined || !hasOneCell || top !== null || fn.kind === 'quantile') return undefined;
  const { limit, isBelow } = screen;
  const kept = new Set([...screen.kept, ...splitHosts]);
  return (host, cells, at) => {
    const value = valueOf(fn, cells, at);
    // The rate of several series may be less than their sum (rate.ts).
    const mayBeLess = fn.kind === 'rate' && seriesIn(cells, at) > 1;
    return (isBelow ? value < limit || mayBeLess : value > limit) || kept.has(host);
  };
}
