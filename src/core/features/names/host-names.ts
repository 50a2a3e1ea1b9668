// What is behind the names under which samples are stored (docs/decisions/0025-a-name-is-not-an-identity.md). The control group has one
// document for each name that does not simply stand for itself:
//
//   localhost:9100 ── writer ───▶ web-1      only this machine's samples are stored under the name (writers.ts)
//   10.0.0.7:9100 ─── machine ──▶ web-1      the exporter describes this agent's machine (twins.ts)
//   web-1 ─────────── renamed ──▶ shop-1     its agent has returned under this name (renames.ts)
//
// Invariant: a renaming changes no other document. Readers follow it with `current`, so it can be undone when a clone's original returns.
import { cached, remembered } from '../../base/cached.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { StoredKind } from '../control/document-kind.ts';

/** The machine that sends samples. Without a host, only its address is known. With neither, the name is free again. */
export interface Writer {
  readonly host?: HostId | undefined;
  readonly address?: string | undefined;
}

export interface NameFacts {
  readonly writer?: Writer | undefined;
  /** The agent has reported the machine since `fromMs`. Figures were derived from the exporter until about `joinedMs`. */
  readonly machine?: { readonly host: HostId; readonly fromMs: Millis; readonly joinedMs: Millis } | undefined;
  /** By the brokers' clock, the agent left the name at `atMs`. */
  readonly renamed?: { readonly to: HostId; readonly atMs: Millis } | undefined;
  /** When the machine of this name, or the one that this target has run on, was deleted. It is forgotten after about an hour. */
  readonly deletedMs?: Millis | undefined;
}

/** It needs the format `release-0.8`. */
export const nameKind: StoredKind<NameFacts> = {
  name: 'name',
  read: (_, body) => body as NameFacts,
  quota: { size: limits.names.stored, evicts: false },
};

export interface Twin {
  readonly exporter: HostId;
  /** The current name of the agent's host. */
  readonly host: HostId;
  readonly fromMs: Millis;
  readonly joinedMs: Millis;
}

export interface OtherNames {
  /** The latest first. */
  readonly formerNames: HostId[];
  readonly exporters: HostId[];
}

export interface HostNames {
  of(name: string): NameFacts;
  /** 0 if the name has no document. */
  versionOf(name: string): number;
  all(): readonly (readonly [HostId, NameFacts])[];
  /** The name that the host has after all its renamings. */
  current(host: HostId): HostId;
  twins(): readonly Twin[];
  othersOf(host: string): OtherNames | undefined;
}

interface Stored {
  readonly name: string;
  readonly version: number;
  readonly body: string;
}

/** The part of control/documents.ts that is needed here. That file imports this one. */
interface StoredNames {
  get(kind: string, name: string): Stored | undefined;
  all(kind: string): readonly Stored[];
}

const NO_FACTS: NameFacts = {};
const parsed = new WeakMap<Stored, NameFacts>();
const factsIn = (stored: Stored): NameFacts => cached(parsed, stored, ({ body }) => JSON.parse(body) as NameFacts);

/** @param documents is a function, because a snapshot replaces them. */
function createHostNames(documents: () => StoredNames): HostNames {
  const indexes = new WeakMap<readonly Stored[], ReturnType<typeof indexOf>>();
  const index = () => cached(indexes, documents().all(nameKind.name), indexOf);

  function of(name: string): NameFacts {
    const stored = documents().get(nameKind.name, name);
    return stored === undefined ? NO_FACTS : factsIn(stored);
  }

  function current(host: HostId): HostId {
    // Two hosts that swap their names at the same moment could make a cycle.
    const passed = new Set<HostId>();
    let name = host;
    for (let next = of(name).renamed; next !== undefined && !passed.has(next.to); next = of(name).renamed) {
      passed.add(name);
      name = next.to;
    }
    return name;
  }

  function indexOf(stored: readonly Stored[]) {
    const all = stored.map((one) => [one.name as HostId, factsIn(one)] as const);
    const twins = all.flatMap(([exporter, { machine }]) =>
      machine === undefined ? [] : { ...machine, exporter, host: current(machine.host) },
    );
    const others = new Map<string, OtherNames>();
    const othersOf = (host: HostId) => cached(others, host, () => ({ formerNames: [], exporters: [] }));
    for (const { host, exporter } of twins) othersOf(host).exporters.push(exporter);
    const former = all.flatMap(([name, { renamed }]) => (renamed === undefined ? [] : { name, atMs: renamed.atMs }));
    for (const { name } of former.sort((a, b) => b.atMs - a.atMs)) othersOf(current(name)).formerNames.push(name);
    return { all, twins, others };
  }

  return {
    of,
    current,
    versionOf: (name) => documents().get(nameKind.name, name)?.version ?? 0,
    all: () => index().all,
    twins: () => index().twins,
    othersOf: (host) => index().others.get(host),
  };
}

/** The names in the state of a control group. All callers share one index. */
export const namesIn = remembered((state: { readonly documents: StoredNames }) =>
  createHostNames(() => state.documents),
);

/** For the parts of a broker that run without a control group, as in benchmarks. */
export const NO_NAMES: HostNames = createHostNames(() => ({ get: () => undefined, all: () => [] }));

/** The body of a document. An empty one deletes it. */
export const bodyOf = (facts: NameFacts): string => JSON.stringify(facts).replace(/^\{\}$/, '');

/** The time at which the machine of a target was deleted, if that was lately. */
export const deletionOfMachine = (names: HostNames, target: string): Millis | undefined =>
  names.of(target).deletedMs ?? names.of(target.split(':')[0] ?? '').deletedMs;

/** The documents that change when a host or a target is deleted. A machine frees its local names, and its exporters are hosts again. */
export function factsAfterDeletion(names: HostNames, deleted: HostId, now: Millis): [HostId, NameFacts][] {
  /** Only the past of a former name is deleted. The machine goes on. */
  const successor = names.of(deleted).renamed?.to;
  const isGone = (host: HostId | undefined) => host !== undefined && names.current(host) === deleted;
  const passedOn = <Fact extends Writer>(fact: Fact | undefined) =>
    fact?.host === deleted ? { ...fact, host: successor } : fact;
  function after(name: HostId, { writer, machine, renamed, deletedMs }: NameFacts): NameFacts {
    // Only a name without a port can begin the names of targets, as `web-2` does in `web-2:9100`.
    if (name === deleted) return { writer: writer && {}, deletedMs: name.includes(':') ? undefined : now };
    if (successor !== undefined)
      return {
        deletedMs,
        writer: passedOn(writer),
        machine: passedOn(machine) as NameFacts['machine'],
        renamed: renamed?.to === deleted ? { ...renamed, to: successor } : renamed,
      };
    return {
      writer: isGone(writer?.host) ? {} : writer,
      machine: isGone(machine?.host) ? undefined : machine,
      renamed,
      deletedMs: isGone(writer?.host) || isGone(machine?.host) ? now : deletedMs,
    };
  }
  const all = new Map(names.all()).set(deleted, names.of(deleted));
  const changed = [...all].flatMap(([name, facts]): [HostId, NameFacts][] => {
    const next = after(name, facts);
    const isSame = (['writer', 'machine', 'renamed', 'deletedMs'] as const).every((fact) => next[fact] === facts[fact]);
    return isSame ? [] : [[name, next]];
  });
  // The others lead to the successor through the deleted name, so its own document changes last.
  return changed.sort(([a], [b]) => Number(a === deleted) - Number(b === deleted));
}
