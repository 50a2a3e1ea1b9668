// The history files of one shard: a folder for each level, and the list of both (file-list.ts). Finds out which are lost:
//
//   the list names it · the other folder has its entries · it is between two files   ─▶ a marker (missing-files.ts)
import { type HistoryFile, overlaps, type Part } from '../../../../core/data/history/files.ts';
import { rangeText, timesOfFiles } from '../../../../core/data/history/gaps.ts';
import type { LogIndex, Millis, ShardId } from '../../../../core/base/ids.ts';
import { type Deletions, NO_DELETIONS } from '../../../../core/data/model/deletions.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import { FileListStore, type NotedDeletions } from './file-list.ts';
import { HistoryFolder, type StoredFile } from './history-folder.ts';
import {
  HISTORY_LEVELS as LEVELS,
  type HistoryLevel,
  type PartCopy,
  type Replica,
  type ShardProgress,
} from '../history-store.ts';
import { LevelDirectory } from './level-directory.ts';

export interface ShardFilesPorts {
  readonly disk: Disk;
  readonly directory: string;
  /** The directory of the lists. */
  readonly lists: string;
  /** True if a size limit may have removed the oldest files. On a full disk, it leaves no marker. */
  readonly hasSizeLimit: boolean;
  /** For a backup, which has no drafts: the first entry in the shard's log. */
  readonly logStart?: LogIndex;
  /** Calls a function once the running queries have ended. */
  readonly afterReads: (act: () => void) => void;
  /** See `HistoryStore.follow`. */
  readonly replicaOf?: (shard: ShardId) => Replica | undefined;
  readonly warn: (message: string) => void;
}

/** The directories of the history in a broker's data directory. */
export const historyDirectories = (data: string) => ({ directory: `${data}/history`, lists: `${data}/history-lists` });

export class ShardFiles implements ShardProgress {
  readonly raw: HistoryFolder;
  readonly minute: HistoryFolder;
  /** False if only an older version has written these files. */
  readonly hadList: boolean;
  readonly #list: FileListStore;
  readonly #warn: (message: string) => void;
  readonly #replica: () => Replica | undefined;
  #noted: NotedDeletions | undefined;
  #through: LogIndex;
  #isCopying: boolean;

  constructor(shard: ShardId, ports: ShardFilesPorts) {
    const { disk, directory, lists, hasSizeLimit, logStart, afterReads, warn } = ports;
    this.#replica = () => ports.replicaOf?.(shard);
    this.#warn = warn;
    this.#list = new FileListStore(disk, `${lists}/shard-${shard}`);
    const list = this.#list.read(warn);
    const folderOf = (level: HistoryLevel) =>
      new HistoryFolder(disk, new LevelDirectory(disk, directory, level, shard), afterReads);
    const raw = folderOf('raw');
    const minute = folderOf('minute');
    this.raw = raw;
    this.minute = minute;
    const wasBeingWritten = ({ name, first, last }: HistoryFile) =>
      logStart !== undefined && (list === null ? first >= logStart : last >= logStart && !list.raw.includes(name));
    const interrupted = raw.files.filter(
      (file) => file.last > minute.lastEntry() && (minute.hasDraftOf(file) || wasBeingWritten(file)),
    );
    for (const { path } of interrupted) disk.remove(path);
    raw.files = raw.files.filter((file) => !interrupted.includes(file));

    this.hadList = list !== null;
    this.#noted = list?.deleted;
    this.#through = list?.through ?? 0;
    this.#isCopying = list?.isCopying ?? false;
    // The list names the oldest files. Without it, only the absence of a marker shows that retention has not removed any.
    const needsMarker = list === null && !hasSizeLimit;
    this.#warnOfLosses(() => {
      for (const level of LEVELS) this[level].compareWith(list?.[level] ?? []);
      // A raw file without a minute file stays, because the log may no longer have its rows.
      for (const file of raw.files) minute.markLost(file);
      raw.markLostAmong(minute.files, needsMarker);
      for (const folder of [raw, minute]) folder.finishOpening(needsMarker);
    });
  }

  #warnOfLosses(find: () => void): void {
    const before = new Set(LEVELS.flatMap((level) => this[level].missing.damaged));
    find();
    for (const { directory, missing } of [this.raw, this.minute]) {
      const lost = missing.damaged.filter((file) => !before.has(file));
      if (lost.length > 0)
        this.#warn(`history files are missing in ${directory.path}, with rows ${rangeText(timesOfFiles(lost))}`);
    }
  }

  get storedThrough(): LogIndex {
    return this.minute.lastEntry();
  }

  get settledThrough(): LogIndex {
    return Math.max(this.#through, this.storedThrough);
  }

  deletions(): Deletions {
    return this.#replica()?.deletions() ?? this.#noted?.deletions ?? NO_DELETIONS;
  }

  /** The last entry up to which `deletions` has all. The files may be ahead of it, after a restart or a copy. */
  deletionsKnownThrough(): LogIndex {
    return this.#replica()?.appliedIndex ?? 0;
  }

  noteDeletions(): void {
    const deletions = this.deletions();
    const through = this.deletionsKnownThrough();
    // After a restart, the replica has not applied its log yet.
    if (deletions === (this.#noted?.deletions ?? NO_DELETIONS) || through < (this.#noted?.through ?? 0)) return;
    this.#noted = { through, deletions };
    void this.trySave();
  }

  /** The files of the parts that are stored. */
  filesOf(level: HistoryLevel): readonly StoredFile[] {
    const through = this.storedThrough;
    return this[level].files.filter(({ last }) => last <= through);
  }

  /** The time from which retention has removed nothing; 0 if it has not removed any file. */
  keptFrom(level: HistoryLevel): Millis {
    const { files, missing } = this[level];
    if (missing.expired !== null) return Math.ceil((missing.expired.toMs + 1) / MINUTE_MS) * MINUTE_MS;
    // The oldest files may have been removed when the disk had no room for a marker.
    const [oldest] = [...files, ...missing.damaged].sort((a, b) => a.first - b.first);
    if (oldest === undefined) return this.minute.files.at(-1)?.toMs ?? 0;
    return oldest.first > 1 ? oldest.fromMs : 0;
  }

  /**
   * False if the other level has some of the file's entries in a form that does not go with it. Around the switch to the format `blocks`, two
   * brokers may have stored one part in different forms. One file of each would lack some samples.
   */
  fits(level: HistoryLevel, file: HistoryFile): boolean {
    const others = this[level === 'raw' ? 'minute' : 'raw'].files;
    return !others.some((other) => overlaps(other, file) && (other.format === 'block') !== (file.format === 'block'));
  }

  /** Stores the next part in the same steps as one that is written here. Returns false if the copy is damaged, or begins elsewhere. */
  async storeCopy(copy: PartCopy, crc32c: Crc32c): Promise<boolean> {
    const isGood = ({ file, contents }: PartCopy[HistoryLevel]) =>
      file.first === this.storedThrough + 1 && crc32c(contents, 0) >>> 0 === file.checksum;
    if (!isGood(copy.raw) || !isGood(copy.minute)) return false;
    for (const level of LEVELS) await this[level].writeDraft(copy[level].file, copy[level].contents);
    for (const level of LEVELS) {
      const { file, contents } = copy[level];
      await this[level].publish(this[level].draftOf(file), { ...file, bytes: contents.length });
    }
    await this.trySave();
    return true;
  }

  settle(through: LogIndex): void {
    if (through <= this.settledThrough && !this.#isCopying) return;
    this.#through = Math.max(this.#through, through);
    this.#isCopying = false;
    void this.trySave();
  }

  beginCopy(): void {
    this.#isCopying = true;
    void this.trySave();
  }

  abandonCopy(through: LogIndex, toMs: Millis): void {
    if (!this.#isCopying) return;
    this.#warnOfLosses(() => {
      for (const folder of [this.raw, this.minute]) folder.markLostThrough(through, toMs);
    });
  }

  rewind(log: Part): void {
    const folders = [this.raw, this.minute];
    const damaged = folders.flatMap(({ missing }) => missing.damaged).sort((a, b) => a.first - b.first);
    let kept = Math.max(
      ...folders.flatMap(({ files, missing }) => [files.at(-1)?.last ?? 0, missing.expired?.last ?? 0]),
    );
    for (const { first, last } of damaged)
      if (first <= kept || first < log.first || last > log.last) kept = Math.max(kept, last);
    const isInLog = ({ first }: HistoryFile) => first > kept;
    if (!damaged.some(isInLog)) return;
    for (const { missing } of folders) missing.forget(isInLog);
    this.#through = Math.min(this.#through, kept);
    void this.trySave();
  }

  /** Marks the files that were removed while the broker was running. */
  findLost(): void {
    this.#warnOfLosses(() => {
      for (const folder of [this.raw, this.minute]) folder.setAsideGone();
    });
  }

  /** Returns the number of damaged files that were not accepted before. */
  async acceptLoss(): Promise<number> {
    const markers = [this.raw.missing, this.minute.missing];
    const count = markers.reduce((sum, { damaged, accepted }) => sum + damaged.length - accepted.length, 0);
    for (const missing of markers) missing.accept(missing.damaged);
    await this.save();
    return count;
  }

  drop(): void {
    for (const folder of [this.raw, this.minute]) {
      folder.remove(folder.files);
      folder.missing.clear();
    }
    this.#noted = undefined;
    this.#through = 0;
    this.#isCopying = false;
    void this.trySave();
  }

  /** Writes the list, and the markers that are not on the disk. */
  async save(): Promise<void> {
    for (const level of LEVELS) this[level].missing.save();
    await this.#saveList();
  }

  /** Writes the list. If that fails, the next `save` reports it. */
  trySave(): Promise<void> {
    return this.#saveList().catch(() => {});
  }

  #saveList(): Promise<void> {
    const names = (level: HistoryLevel) => [
      ...this.filesOf(level).map(({ name }) => name),
      ...this[level].missing.names(),
    ];
    return this.#list.save(() => ({
      through: this.#through,
      isCopying: this.#isCopying,
      raw: names('raw'),
      minute: names('minute'),
      deleted: this.#noted,
    }));
  }
}
