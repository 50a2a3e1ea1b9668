// Tells what one client does from what happens to the visitors of a site. A client is a hash of its address, and perhaps its user agent.
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Millis } from '../../base/ids.ts';
import { sites } from '../../base/limits/sites.ts';

export interface Client {
  /** The slots in which it was served, and the last of them. */
  slots: number;
  lastSlot: number;
  /** The time of its first failure since it was last served, and their number. A tab whose session has ended stays so. */
  stuckMs: Millis | null;
  failures: number;
  /** True if it was refused the front page since then. A tab does not ask for that. */
  lacksFront: boolean;
  /** The number of the request from which its trouble counts again, even if nobody shares it. */
  countsFrom: number;
}

/** This many clients are no coincidence. */
const SEVERAL = 3;
/** The last clients with a harm, and the last ones with any news, that are compared. */
const LATEST = 10;
/** Fewer clients stand for everybody if they have had this share of the service. It leaves room for a check that the log does not name. */
const MOST = 0.6;
/** A lone client's trouble counts once in so many requests. So one crawler or guesser of passwords stays at 1 %. */
const LONE_REQUESTS = 100;
/** Sessions end one by one. Clients that are refused within this time have a common cause. */
const TOGETHER_MS: Millis = 30_000;

export class Visitors {
  readonly #clients = new BoundedMap<number, Client>(sites.clientsMax);
  readonly #witnesses = new Map<string, Client[]>();
  /** Each one once, with the newest first. A client moves up when it is served, and when it gets stuck. */
  #latest: Client[] = [];
  #slots = 0;
  #requests = 0;

  clientOf(id: number): Client {
    const create = (): Client => ({
      slots: 0,
      lastSlot: -1,
      stuckMs: null,
      failures: 0,
      lacksFront: false,
      countsFrom: 0,
    });
    return this.#clients.recall(id, create);
  }

  #moveUp(client: Client): void {
    if (this.#latest[0] !== client)
      this.#latest = [client, ...this.#latest.filter((one) => one !== client)].slice(0, LATEST);
  }

  serve(client: Client, slot: number): void {
    this.#requests++;
    if (client.lastSlot !== slot) {
      client.slots++;
      this.#slots++;
    }
    client.lastSlot = slot;
    client.stuckMs = null;
    client.failures = 0;
    client.lacksFront = false;
    this.#moveUp(client);
  }

  /** Returns false if the client is stuck: it has not been served since its last failure. */
  turnAway(client: Client, atMs: Millis, isFront: boolean): boolean {
    client.lacksFront ||= isFront;
    if (client.failures++ > 0) return false;
    client.stuckMs = atMs;
    this.#moveUp(client);
    return true;
  }

  /** True for the only user of a site, and for a proxy that hides all users. */
  standForAll(clients: readonly Client[]): boolean {
    return clients.reduce((sum, { slots }) => sum + slots, 0) > MOST * this.#slots;
  }

  /** Notes that a client has a harm. Returns true if that counts. @param needsSeveral true if even the only user may have caused it. */
  witness(harm: string, client: Client, needsSeveral = false): boolean {
    const latest = [client, ...(this.#witnesses.get(harm) ?? [])].slice(0, LATEST);
    this.#witnesses.set(harm, latest);
    const isAlone = latest.filter((one) => one === client).length > MOST * LATEST;
    const clients = isAlone ? [client] : [...new Set(latest)];
    if (clients.length >= SEVERAL || (!needsSeveral && this.standForAll(clients))) return true;
    return this.isDue(client);
  }

  isDue(client: Client): boolean {
    if (this.#requests < client.countsFrom) return false;
    client.countsFrom = this.#requests + LONE_REQUESTS;
    return true;
  }

  /** True if nine in ten of the last visitors are refused. @param isCheckServed then it takes more of them. */
  areShutOut(isCheckServed: boolean): boolean {
    const refused: Client[] = [];
    for (const [at, client] of this.#latest.entries()) {
      if (client.stuckMs === null) continue;
      refused.push(client);
      if (refused.length < 0.9 * (at + 1)) continue;
      const atFront = refused.filter(({ lacksFront }) => lacksFront);
      if (atFront.length >= SEVERAL || this.standForAll(atFront)) return true;
      const isTogether = (refused[0]?.stuckMs ?? 0) - client.stuckMs <= TOGETHER_MS;
      const insisting = isCheckServed ? [] : refused.filter(({ failures }) => failures >= SEVERAL);
      if (isTogether && (refused.length >= LATEST - 1 || insisting.length >= SEVERAL)) return true;
    }
    return false;
  }
}
