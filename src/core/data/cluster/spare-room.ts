// A cluster has one room for series, one for alerts, one for agents that run checks, and one for targets. A token for some hosts can fill each,
// because it can make up hosts. So a full room has spare places. They are for the hosts that another token has crowded out.
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { isGlob } from '../model/names.ts';
import { matchHostNames, namesOfHost } from '../model/own-hosts.ts';

/** For each token, the names and globs of the hosts that it may report for. */
export type TokenHosts = () => readonly (readonly string[])[];

/** Tells whether a host may use the spare places. Ask only if the room is full. @param at a monotonic time. */
export type HasSpare = (host: string, at: Millis) => boolean;

interface Holder {
  /** The share of the room that the hosts of one token have. */
  held: number;
}

const { spareShare, countSharesEveryMs } = limits.access;

/** The size of a room with its spare places. */
export const withSpare = (max: number): number => max + Math.ceil(max * spareShare);

/** Returns a function that finds the tokens for a host. A fleet may have a token for each host, so names are looked up. */
function indexTokens(tokens: readonly (readonly string[])[]): (host: string) => Set<Holder> {
  const byName = new Map<string, Holder[]>();
  const withGlobs: [(host: string) => boolean, Holder][] = [];
  for (const hosts of new Map(tokens.map((hosts) => [hosts.join(), hosts])).values()) {
    if (hosts.includes('*')) continue;
    const holder = { held: 0 };
    if (hosts.some(isGlob)) withGlobs.push([matchHostNames(hosts), holder]);
    else for (const name of hosts) cached(byName, name, () => []).push(holder);
  }
  return (host) =>
    new Set([
      ...namesOfHost(host).flatMap((name) => byName.get(name) ?? []),
      ...withGlobs.flatMap(([matches, holder]) => (matches(host) ? [holder] : [])),
    ]);
}

/** @param use the shares of the room that hosts have. A host may occur several times. */
export function createSpareRoom(tokens: TokenHosts, use: () => Iterable<readonly [string, number]>): HasSpare {
  let countedAt = Number.NEGATIVE_INFINITY;
  let holdersOf = indexTokens([]);
  /** Those that have more than the spare places would give back. */
  let large: readonly Holder[] = [];

  function count(): void {
    const holders = new Set<Holder>();
    const limited = tokens().filter((hosts) => hosts.length > 0);
    holdersOf = indexTokens(limited);
    for (const [host, share] of limited.length === 0 ? [] : use())
      for (const holder of holdersOf(host)) {
        holder.held += share;
        holders.add(holder);
      }
    large = [...holders].filter(({ held }) => held >= spareShare);
  }

  return (host, at) => {
    if (at - countedAt >= countSharesEveryMs) {
      countedAt = at;
      count();
    }
    if (large.length === 0) return false;
    const own = holdersOf(host);
    const least = own.size === 0 ? 0 : Math.min(...Array.from(own, ({ held }) => held));
    return large.some((other) => !own.has(other) && other.held > least);
  };
}
