// Adds what is known about the names of hosts (core/features/names/host-names.ts) to their records, as lists show them.
import { hash32 } from '../../../core/base/hash.ts';
import { limits } from '../../../core/base/limits.ts';
import type { HostRecord } from '../../../core/data/model/frame.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { HostNames } from '../../../core/features/names/host-names.ts';
import { endByRenaming, renamingOf } from '../../../core/features/names/renames.ts';
import { markOfHost } from './host-digests.ts';
import { toTimestamp } from './timestamps.ts';

const { listedMax } = limits.names;

/** The fields that replace those of the record. Null for most hosts. */
export function otherNamesOf(names: HostNames, record: HostRecord): vedette.v1.IHost | null {
  const { writer, machine } = names.of(record.host);
  const renaming = renamingOf(names, record);
  const endMs = renaming?.atMs ?? endByRenaming(names, record);
  const others = names.othersOf(record.host);
  if ((writer ?? machine ?? endMs ?? others) === undefined) return null;
  return {
    ...(writer?.host && { writer: names.current(writer.host) }),
    // The record follows with the exporter's next samples.
    ...(machine && { kind: 'target', sameAs: names.current(machine.host) }),
    ...(renaming && { sameAs: renaming.to }),
    ...(endMs !== undefined && record.state !== 'retired' && { state: 'removed', stateSince: toTimestamp(endMs) }),
    ...(others && {
      formerNames: others.formerNames.slice(0, listedMax),
      exporters: others.exporters.slice(0, listedMax),
    }),
  };
}

/** Like `markOfHost`, but it also changes with the other names. */
export function markWithNames(names: HostNames, record: HostRecord): number {
  const fields = otherNamesOf(names, record);
  return fields === null ? markOfHost(record) : hash32(`${markOfHost(record)} ${JSON.stringify(fields)}`) >>> 1 || 1;
}
