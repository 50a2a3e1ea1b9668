// Tells which remembered service a found server is. The port names a service, but a server may have none, or move to another.
import type { Millis } from '../../../../core/base/ids.ts';
import type { RememberedService } from './plan.ts';
import type { FoundService } from './scan-host.ts';

/** The times of the first and the last round of this agent that found a server. */
export interface Sighting {
  readonly firstAt: Millis;
  readonly lastAt: Millis;
  /** True if it came after the agent. */
  readonly isLate: boolean;
  /** True if an earlier agent knew it. */
  readonly isOld: boolean;
  /** Its unit or container. With another one, it is a new server. */
  readonly place: string | undefined;
}

export class Sightings {
  #all: Map<string, Sighting> | undefined;

  of(name: string, port: number): Sighting | undefined {
    return this.#all?.get(`${name} ${port}`);
  }

  note(found: readonly FoundService[], remembered: readonly RememberedService[], at: Millis): void {
    const watched = new Set(remembered.flatMap(({ name, port, isFormer }) => (isFormer ? [] : `${name} ${port}`)));
    const all = new Map([...(this.#all ?? [])].filter(([key]) => watched.has(key)));
    for (const server of found) {
      const key = `${server.known.name} ${server.port}`;
      const before = this.#all?.get(key);
      const place = placeOf(server);
      const isSame = before !== undefined && (place ?? before.place) === (before.place ?? place);
      const first = { firstAt: at, isLate: this.#all !== undefined, isOld: !before && watched.has(key), place };
      all.set(key, { ...(isSame ? before : first), lastAt: at });
    }
    this.#all = all;
  }
}

/** A user's session or manager runs programs that have nothing to do with each other. */
const placeOf = ({ runsIn = {} }: Pick<RememberedService, 'runsIn'>): string | undefined =>
  runsIn.container ?? /^(?!user@).*\.service$/.exec(runsIn.unit ?? '')?.[0];

/** Gives the servers without a reader the ports under which they are known. */
export function identified(found: readonly FoundService[], all: readonly RememberedService[]): FoundService[] {
  const numbered = new Set<string>();
  return found.flatMap((one) => {
    const { known, home } = one;
    if (known.load !== undefined || one.obstacle === undefined) return one;
    const remembered = all.filter(({ name, isFormer }) => name === known.name && !isFormer);
    const others = found.filter((other) => other.known === known && other.address !== '');
    // Only its process was found. That may be a command of the program, or a server that no longer listens.
    if (one.address === '') return others.length > 0 || remembered.some(({ port }) => port > 0) ? [] : one;
    const missing = remembered.filter(({ port }) => !others.some((other) => other.port === port));
    const withPage = missing.find((other) => !other.isProbed && placeOf(other) === placeOf(one));
    const isKnown = remembered.some(({ port }) => port === one.port);
    // It has lost its page, which must be told.
    if (withPage !== undefined && !isKnown) return { ...one, port: withPage.port };
    if (one.port > 0) return one;
    // Servers with only Unix sockets are numbered from 0.
    const same = remembered.find((other) => other.home === home);
    if (same !== undefined) return { ...one, port: same.port };
    let port = 0;
    while (numbered.has(`${known.name} ${port}`) || remembered.some((other) => other.port === port)) port++;
    numbered.add(`${known.name} ${port}`);
    return { ...one, port };
  });
}

/** True if a server has taken the place of one that no longer listens. Two that have run side by side are not the same. */
export function isSuccessor(
  server: FoundService,
  before: RememberedService,
  sightingOf: (port: number) => Sighting | undefined,
): boolean {
  if (server.home === before.home) return true;
  // It has got a page of metrics, whose port now names it.
  if (server.endpoints?.some((address) => address.endsWith(`:${before.port}`))) return true;
  const sighting = sightingOf(server.port);
  const isSamePlace = placeOf(server) !== undefined && placeOf(server) === placeOf(before);
  if (sighting === undefined || sighting.isOld || server.lacksPort || !isSamePlace) return false;
  return sighting.firstAt > (sightingOf(before.port)?.lastAt ?? Number.NEGATIVE_INFINITY);
}
