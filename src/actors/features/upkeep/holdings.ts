// `holdings.json` in a broker's data directory: the shards that it has, and the losses of its cluster. Commands that read the files of a
// running broker cannot open its log, so they go by this note. So does a broker that has not applied its log yet. The loss that
// lasts until a restored cluster starts is only here, until its first leader records it (loss-ends.ts).
import type { Observable } from 'rxjs';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { type Loss, type Losses, lossKind, nextLosses } from '../../../core/features/upkeep/recovery.ts';
import { consume } from '../../../streams/channel.ts';
import type { OpenNoteFile } from '../../base/stores/note-file.ts';
import { type DocumentPorts, openStore } from '../../cluster/control/document-store.ts';

export const HOLDINGS_NOTE = 'holdings';

export interface Holdings {
  /** Null if no broker has written the note. */
  readonly shards: readonly ShardId[] | null;
  readonly losses: Losses;
}

export function readHoldings(noteFile: OpenNoteFile | undefined): Holdings {
  const { shards, losses } = noteFile?.(HOLDINGS_NOTE).read() ?? {};
  return {
    shards: Array.isArray(shards) ? shards.map(Number) : null,
    losses: isObject(losses) ? (losses as Holdings['losses']) : {},
  };
}

export interface HoldingsPorts extends DocumentPorts {
  readonly noteFile: OpenNoteFile | undefined;
  /** The replicas that have all that their shards have acknowledged. */
  readonly shards: ReadonlyMap<ShardId, unknown>;
  /** True if retention has removed all history up to this time. */
  readonly hasExpired: (timeMs: Millis) => boolean;
  /** Emits when the shards or the documents may have changed. */
  readonly changes: Observable<unknown>;
}

export function keepHoldings(ports: HoldingsPorts): { losses(): readonly Loss[]; named(): Losses; stop(): void } {
  const { noteFile, shards, changes } = ports;
  const store = openStore(lossKind, ports);
  const file = noteFile?.(HOLDINGS_NOTE);
  let noted = readHoldings(noteFile);
  let losses = Object.values(noted.losses);

  function update(): void {
    const next = nextLosses(noted.losses, store.all(), ({ toMs }) => ports.hasExpired(toMs));
    const hasLosses = next === noted.losses;
    if (hasLosses && noted.shards?.length === shards.size && noted.shards.every((id) => shards.has(id))) return;
    noted = { shards: [...shards.keys()], losses: next };
    losses = Object.values(noted.losses);
    file?.write(noted);
  }

  update();
  const following = consume(changes, update);
  return { losses: () => losses, named: () => noted.losses, stop: () => following.unsubscribe() };
}
