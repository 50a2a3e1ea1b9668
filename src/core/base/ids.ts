// Identifiers. They are branded strings: a HostId cannot be passed where a BrokerId is expected. Input from outside becomes one only
// through the parsers, which check it; values from our own logs are only cast.
import { invalidArgument } from './errors.ts';
import { hostIdFrom, isEscapedId, NO_HOST, PLAIN_ID_MAX } from './instances.ts';

declare const brand: unique symbol;
type Branded<Name extends string> = string & { readonly [brand]: Name };

/** A broker's name, unique in its cluster. */
export type BrokerId = Branded<'BrokerId'>;
/** A host's name, unique in its cluster. */
export type HostId = Branded<'HostId'>;
/** One start of an agent process. */
export type AgentId = Branded<'AgentId'>;
/** Created once, by the first leader of the control group. */
export type ClusterId = Branded<'ClusterId'>;

/** A Raft group: the control group, or a shard's (shards count from 0). */
export type GroupId = 'control' | `shard-${number}`;
/** A shard's number, from 0. */
export type ShardId = number;

/** A Raft term, from 1; 0 is before the first election. */
export type Term = number;
/** A position in a group's log, from 1; 0 is before the first entry. */
export type LogIndex = number;
/** Milliseconds: a duration, or a time since 1970 or on a monotonic clock, as the name or its comment says. */
export type Millis = number;

const NAME = /^[A-Za-z0-9._:\-@/]+$/;

function parseName(text: string, field: string, what: string, hint = () => ''): string {
  if (text.length === 0) throw invalidArgument(field, `${what} is empty`);
  if (text.length > PLAIN_ID_MAX) {
    throw invalidArgument(field, `${what} has ${text.length} characters; at most ${PLAIN_ID_MAX} are allowed`);
  }
  if (!NAME.test(text)) {
    const allowed = 'letters, digits and . _ : - @ /';
    throw invalidArgument(field, `${what} ${JSON.stringify(text)} may hold only ${allowed}${hint()}`);
  }
  return text;
}

/** Also accepts the ids with escapes of instances.ts. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parseHostId(text: string, field = 'host_id'): HostId {
  const hint = () => `; a host with this name has the id ${hostIdFrom(text)}`;
  return (isEscapedId(text) ? text : parseName(text, field, 'host id', hint)) as HostId;
}

/** Takes the name of a host or its id, as people type them. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export const parseHostName = (text: string, field?: string): HostId =>
  parseHostId(text === '' || text === NO_HOST || isEscapedId(text) ? text : hostIdFrom(text), field);

/**
 * For a host that reports. Queries use `parseHostId`, so that they still find what release 0.1.0 stored under `.` and `..`.
 * @throws VedetteError INVALID_ARGUMENT that names `field`.
 */
export function parseReportedHostId(text: string, field = 'host_id'): HostId {
  if (text === '.' || text === '..')
    throw invalidArgument(field, `host id ${JSON.stringify(text)} cannot be part of a URL; add a letter or a digit`);
  return parseHostId(text, field);
}

/** @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parseBrokerId(text: string, field = 'broker_id'): BrokerId {
  // Ids are used as keys of objects.
  if (text in Object.prototype) throw invalidArgument(field, `the broker id ${text} is reserved; choose another one`);
  return parseName(text, field, 'broker id') as BrokerId;
}

/** The group that holds a shard's log. */
export function shardGroup(shard: ShardId): GroupId {
  return `shard-${shard}`;
}

/** A group's number on the wire and on disk: 0 is control, n is shard n - 1. */
export function groupNumber(group: GroupId): number {
  return group === 'control' ? 0 : Number(group.slice('shard-'.length)) + 1;
}

/** The inverse of {@link groupNumber}. */
export function groupFromNumber(number: number): GroupId {
  return number === 0 ? 'control' : `shard-${number - 1}`;
}
