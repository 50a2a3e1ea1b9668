// What an agent has seen changed on its host: a boot, a run of the package manager, a new image, or units that were started, reloaded or stopped (docs/explain.md).
// Charts show these like annotations. They have a room of their own, so they never push out those of people.
import type { StoredKind } from '../control/document-kind.ts';
import type { Document, Documents } from '../control/documents.ts';
import { invalidArgument } from '../../base/errors.ts';
import { hash32 } from '../../base/hash.ts';
import type { Millis } from '../../base/ids.ts';
import { instanceName } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { plainText } from '../../host/log-lines/lines.ts';
import { isGlob } from '../../data/model/names.ts';
import type { vedette } from '../../data/proto/proto.ts';
import type { Annotation } from './annotation.ts';

const CHANGE_KINDS = ['boot', 'packages', 'image', 'restart'] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

/** The words for one thing, and for several. */
const VERBS = {
  upgraded: ['was upgraded', 'were upgraded'],
  downgraded: ['was downgraded', 'were downgraded'],
  installed: ['was installed', 'were installed'],
  removed: ['was removed', 'were removed'],
  replaced: ['got a new image', 'got new images'],
  restarted: ['was restarted', 'were restarted'],
  stopped: ['was stopped', 'were stopped'],
  started: ['was started', 'were started'],
  reloaded: ['was reloaded', 'were reloaded'],
  looping: ['began to restart again and again', 'began to restart again and again'],
} as const;
export type Verb = keyof typeof VERBS;
/** The detail of a container that was replaced, and has kept its image. */
export const SAME_IMAGE = '(with the same image)';

/** A package, a container or a unit. Times are by the host's clock. */
export interface ChangedThing {
  readonly name: string;
  readonly verb: Verb;
  /** Such as `from 1.2 to 1.3`, or ''. */
  readonly detail: string;
  readonly atMs: Millis;
}

export interface HostChange {
  readonly kind: ChangeKind;
  /** A change replaces the one with the same host, kind and key. So a run of packages can grow. */
  readonly key: string;
  readonly atMs: Millis;
  /** The most important first. A boot has none. */
  readonly things: readonly ChangedThing[];
  /** Includes the things that are left out. */
  readonly count: number;
}

export interface StoredChange extends Omit<HostChange, 'key'> {
  readonly host: string;
}

const { stored, thingsMax, nameLengthMax, aheadMaxMs } = limits.hostChanges;
const NAMED_MAX = 3;

export const hostChangeKind: StoredKind<StoredChange> = {
  name: 'host change',
  key: 'id',
  read: (_, body) => body as StoredChange,
  quota: { size: stored, evicts: true, since: 'release-0.4' },
};

const isVerb = (verb: unknown): verb is Verb => typeof verb === 'string' && Object.hasOwn(VERBS, verb);
const cut = (text: string | null | undefined): string => plainText((text ?? '').slice(0, nameLengthMax));

/** Applies the limits, because any agent may send it. @throws VedetteError INVALID_ARGUMENT */
export function changeFromAgent(host: string, sent: vedette.v1.ISentHostChange, now: Millis): StoredChange {
  const kind = CHANGE_KINDS.find((one) => one === sent.kind);
  if (kind === undefined)
    throw invalidArgument('kind', `kind is ${JSON.stringify(cut(sent.kind))}; it must be ${CHANGE_KINDS.join(', ')}`);
  if (isGlob(instanceName(host)))
    throw invalidArgument('host_id', `the name of ${host} has * or ?, so its annotations would match other hosts`);
  // A change from the far future would never be the oldest.
  const timeOf = (ms: number | null | undefined) => (ms && ms > 0 && ms <= now + aheadMaxMs ? Math.round(ms) : now);
  const things = (sent.things ?? [])
    .slice(0, thingsMax)
    .flatMap(({ name, verb, detail, atMs }, at) =>
      isVerb(verb) ? { name: cut(name), verb, detail: at < NAMED_MAX ? cut(detail) : '', atMs: timeOf(atMs) } : [],
    );
  if (things.length === 0 && kind !== 'boot')
    throw invalidArgument('things', `things needs one whose verb is ${Object.keys(VERBS).join(', ')}`);
  return { host, kind, atMs: timeOf(sent.atMs), things, count: Math.max(things.length, sent.count ?? 0) };
}

const markOf = (host: string): string => `-${hash32(host).toString(36)}-`;

/** The end of a change's id. The id begins with the time, which decides what is deleted at the limit. */
export const idEndOf = ({ host, kind }: StoredChange, key: string): string =>
  `${markOf(host)}${kind}-${hash32(key).toString(36)}`;

/** The changes of one host, oldest first. Only these are parsed. */
export const changesOfHost = (documents: Pick<Documents, 'all'>, host: string): [Document, StoredChange][] => {
  const mark = markOf(host);
  return documents
    .all(hostChangeKind.name)
    .filter(({ name }) => name.includes(mark))
    .map((document): [Document, StoredChange] => [document, JSON.parse(document.body) as StoredChange])
    .filter(([, change]) => change.host === host);
};

/** Such as `a, b and 5 more packages were upgraded`. @param show writes a name. */
export function changeText(
  { kind, things, count }: Pick<StoredChange, 'kind' | 'things' | 'count'>,
  show: (name: string) => string,
): string {
  const [first] = things;
  if (first === undefined) return 'the host booted';
  const names = things.slice(0, NAMED_MAX).map(({ name }) => show(name));
  const more = count - names.length;
  const noun = kind === 'packages' ? 'package' : kind === 'image' ? 'container' : 'unit';
  const parts = more > 0 ? [...names, `${more} more ${noun}${more === 1 ? '' : 's'}`] : names;
  const subject = parts.length === 1 ? parts.join() : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
  if (things.some(({ detail }) => detail === SAME_IMAGE)) return `${subject} ${count === 1 ? 'was' : 'were'} replaced`;
  const isAlike = things.every(({ verb }) => verb === first.verb);
  return `${subject} ${isAlike ? VERBS[first.verb][Number(count > 1)] : kind === 'packages' ? 'were changed' : VERBS.restarted[1]}`;
}

export function annotationOf(change: StoredChange): Annotation & { readonly change: ChangeKind } {
  const { host, kind, atMs, things, count } = change;
  const title = changeText(change, (name) => name);
  const detail = count === 1 ? (things[0]?.detail ?? '') : '';
  const text = kind === 'boot' ? 'The host booted' : `${title} ${detail}`.trim();
  return { atMs, text, hosts: [host], change: kind };
}
