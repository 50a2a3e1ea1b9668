// What the leader of the control group knows of the agents that scrape. It is only in memory: the agents send a new leader their lists.
//
//   calls of agents ─▶ a list of targets for each agent ─┬▶ the live peers of the caller, and which of its targets they lack
//                                                        └▶ the route and the page Targets (target-list.ts)
//
// Invariant: an agent hears that a peer has a target only if that peer is alive, and has listed the target with the same `instance`.
// Times are monotonic.
import { cached } from '../../base/cached.ts';
import { VedetteError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { vedette } from '../../data/proto/proto.ts';
import { createSpareRoom, type TokenHosts, withSpare } from '../../data/cluster/spare-room.ts';
import { sizeText } from '../../base/text/units.ts';
import { splitProblems } from './problem-lines.ts';
import { cutText } from '../../base/text/cut-text.ts';

type Call = vedette.v1.SyncTargetsRequest;

export interface Listed {
  readonly target: vedette.v1.ListedTarget;
  /** Equal for the agents that have this target. It has the `instance`, because a token allows instances and anybody can copy a key. */
  readonly identity: string;
  readonly size: number;
  health: vedette.v1.TargetHealth | null;
}

export interface Scraper {
  readonly hostId: string;
  readonly agentId: string;
  readonly group: string;
  readonly targets: Map<number, Listed>;
  sequence: number;
  total: number;
  problem: string;
  objectProblems: readonly string[];
  size: number;
  heardAt: Millis;
  /** Its first call after a time without any. */
  joinedAt: Millis;
  /** Changes with `targets`. No two lists have the same. */
  revision: number;
  /** The last answer, and the revisions that it was made from. */
  peers: { readonly from: string; readonly list: vedette.v1.IGroupPeer[] } | null;
}

const { syncMs, aloneSyncMs, silentIntervals, settleMs, forgetMs } = limits.targets;
const { peersMax, targetSizeMax, listSizeMax, errorMax } = limits.targets;
const [TARGET_SIZE, AGENT_SIZE] = [400, 2_000];

export const isAlive = ({ group, heardAt }: Scraper, at: Millis): boolean =>
  at - heardAt < silentIntervals * (group === '' ? aloneSyncMs : syncMs);

const isShared = ({ target }: Listed): boolean => !target.isLoopback && !target.isDropped;

export class TargetRoster {
  readonly startedAt: Millis;
  /** The last time at which there was no room for an agent. */
  refusedAt = Number.NEGATIVE_INFINITY;
  readonly #scrapers = new Map<string, Scraper>();
  readonly #groups = new Map<string, Set<Scraper>>();
  readonly #hasSpare;
  #size = 0;
  #revisions = 0;
  #sweptAt: Millis;

  constructor(startedAt: Millis, tokens: TokenHosts) {
    this.startedAt = startedAt;
    this.#sweptAt = startedAt;
    this.#hasSpare = createSpareRoom(tokens, () =>
      Array.from(this.#scrapers.values(), ({ hostId, size }) => [hostId, size / listSizeMax]),
    );
  }

  scrapers(at: Millis): Scraper[] {
    this.#forgetDead(at);
    return [...this.#scrapers.values()];
  }

  /** @throws VedetteError RESOURCE_EXHAUSTED if there is no room for another agent. */
  hear(call: Call, at: Millis): vedette.v1.ISyncTargetsResponse {
    this.#forgetDead(at);
    const known = this.#scrapers.get(call.hostId);
    const same = known?.agentId === call.agentId ? known : undefined;
    if (same !== undefined && call.sequence <= same.sequence) return { needsList: true };
    const scraper = call.base === 0 ? this.#admit(call, at) : same;
    if (scraper === undefined || scraper.sequence < call.base) return { needsList: true };
    if (!isAlive(scraper, at)) scraper.joinedAt = at;
    const { sequence, total } = call;
    const { problem, objectProblems } = splitProblems(call.problem);
    Object.assign(scraper, { sequence, total, problem, heardAt: at });
    this.#setProblems(scraper, objectProblems, at);
    for (const id of call.removed) this.#remove(scraper, id);
    const refused = call.added.flatMap((target) => (this.#add(scraper, target, at) ? [] : (target.id ?? 0)));
    for (const health of call.scraped) {
      const listed = scraper.targets.get(health.id ?? 0);
      const error = cutText(health.error ?? '', errorMax);
      if (listed !== undefined) listed.health = vedette.v1.TargetHealth.create({ ...health, error });
    }
    if (scraper.group === '') return { refused };
    return { refused, peers: this.#peersOf(scraper, at), mayLackPeers: at - scraper.joinedAt < settleMs };
  }

  #admit({ hostId, agentId, group }: Call, at: Millis): Scraper {
    this.#forget(this.#scrapers.get(hostId));
    if (!this.#hasRoom(hostId, AGENT_SIZE, at)) {
      this.refusedAt = at;
      throw new VedetteError('RESOURCE_EXHAUSTED', `the targets of all agents fill ${sizeText(listSizeMax)}`);
    }
    const scraper: Scraper = {
      ...{ hostId, agentId, group, targets: new Map(), sequence: 0, total: 0, problem: '', size: 0 },
      ...{ heardAt: at, joinedAt: at, revision: 0, peers: null },
      objectProblems: [],
    };
    this.#scrapers.set(hostId, scraper);
    cached(this.#groups, group, () => new Set()).add(scraper);
    this.#resize(scraper, AGENT_SIZE);
    return scraper;
  }

  #setProblems(scraper: Scraper, texts: readonly string[], at: Millis): void {
    const more = texts.join('').length - scraper.objectProblems.join('').length;
    if (more > 0 && !this.#hasRoom(scraper.hostId, more, at)) {
      this.refusedAt = at;
      return;
    }
    scraper.objectProblems = texts;
    if (more !== 0) this.#resize(scraper, more);
  }

  #hasRoom(hostId: string, more: number, at: Millis): boolean {
    const size = this.#size + more;
    return size <= listSizeMax || (size <= withSpare(listSizeMax) && this.#hasSpare(hostId, at));
  }

  #resize(scraper: Scraper, by: number): void {
    scraper.size += by;
    scraper.revision = ++this.#revisions;
    this.#size += by;
  }

  #add(scraper: Scraper, given: vedette.v1.IListedTarget, at: Millis): boolean {
    const target = vedette.v1.ListedTarget.create(given);
    const { length } = JSON.stringify({ ...given });
    const size = length + TARGET_SIZE;
    this.#remove(scraper, target.id);
    if (length > targetSizeMax || !this.#hasRoom(scraper.hostId, size, at)) return false;
    const identity = `${target.key} ${target.labels['instance'] ?? ''}`;
    scraper.targets.set(target.id, { target, identity, size, health: null });
    this.#resize(scraper, size);
    return true;
  }

  #remove(scraper: Scraper, id: number): void {
    const listed = scraper.targets.get(id);
    if (listed !== undefined && scraper.targets.delete(id)) this.#resize(scraper, -listed.size);
  }

  #forget(scraper: Scraper | undefined): void {
    if (scraper === undefined) return;
    this.#scrapers.delete(scraper.hostId);
    this.#size -= scraper.size;
    const members = this.#groups.get(scraper.group);
    if (members?.delete(scraper) === true && members.size === 0) this.#groups.delete(scraper.group);
  }

  #forgetDead(at: Millis): void {
    if (at - this.#sweptAt < syncMs) return;
    this.#sweptAt = at;
    for (const scraper of this.#scrapers.values()) if (at - scraper.heardAt >= forgetMs) this.#forget(scraper);
  }

  /** Those with the most targets in common come first, so a token for a few hosts cannot crowd them out with made-up agents. */
  #peersOf(scraper: Scraper, at: Millis): vedette.v1.IGroupPeer[] {
    const alive = [...(this.#groups.get(scraper.group) ?? [])].filter((member) => isAlive(member, at));
    const from = alive.map(({ revision }) => revision).join();
    if (scraper.peers?.from === from) return scraper.peers.list;
    const own = [...scraper.targets.values()].filter(isShared);
    const wanted = new Set(own.map(({ identity }) => identity));
    const commonWith = ({ targets }: Scraper) =>
      [...targets.values()].filter((listed) => isShared(listed) && wanted.has(listed.identity));
    const list = alive
      .map((peer) => ({ peer, common: new Set(commonWith(peer).map(({ identity }) => identity)) }))
      .filter(({ peer, common }) => peer !== scraper && common.size > 0)
      .sort((a, b) => b.common.size - a.common.size)
      .slice(0, peersMax)
      .map(({ peer, common }) => ({
        hostId: peer.hostId,
        lacks: own.filter(({ identity }) => !common.has(identity)).map(({ target }) => target.id),
      }));
    scraper.peers = { from, list };
    return list;
  }
}
