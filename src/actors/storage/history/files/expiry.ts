// Removes the files that retention no longer keeps.
import { type HistoryFile, historyFile, type Part } from '../../../../core/data/history/files.ts';
import { expiredFiles, type Retention, withExpiryTimes } from '../../../../core/data/history/retention.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { isImpossible } from '../../../../core/base/trusted-time.ts';
import type { HistoryFolder, StoredFile } from './history-folder.ts';
import { HISTORY_LEVELS as LEVELS } from '../history-store.ts';
import type { ShardFiles } from './shard-files.ts';

/** Returns true if the size limit has removed a file before its time. */
export function expire(all: readonly ShardFiles[], retention: Retention, now: Millis, latestMs: Millis): boolean {
  const kept = {
    raw: all.flatMap(({ raw }) => withExpiryTimes(raw.files, latestMs)),
    minute: all.flatMap(({ minute }) => withExpiryTimes(minute.files, latestMs)),
  };
  const expired = new Map(expiredFiles(kept, retention, now).map(({ path, toMs }) => [path, toMs]));
  // A marker with a time in the future would make all answers say that rows are missing.
  const markerOf = (file: StoredFile): HistoryFile => {
    if (!isImpossible(file.toMs, latestMs)) return file;
    const toMs = Math.min(expired.get(file.path) ?? file.toMs, latestMs);
    return historyFile({ ...file, fromMs: Math.min(file.fromMs, toMs), toMs });
  };
  let isEarly = false;
  for (const folders of all) {
    for (const level of LEVELS) {
      const folder = folders[level];
      // The newest file of rollups stays, because its name says which entries are stored.
      const mayRemove = ({ last }: Part) => level === 'raw' || last < folder.lastEntry();
      const removed = folder.files.filter((file) => expired.has(file.path) && mayRemove(file));
      const isOld = ({ toMs }: { toMs: Millis }) => toMs < now - retention[`${level}Ms`];
      const markers = removed.map(markerOf);
      isEarly ||= !markers.every(isOld);
      folder.missing.forgetFuture(latestMs);
      for (const file of markers) folder.missing.addExpired(file);
      folder.remove(removed);
      for (const file of expiredLosses(folder, isOld).filter(mayRemove)) folder.missing.addExpired(file);
    }
  }
  return isEarly;
}

/** The damaged files that retention would remove. Like the others, they go in the order of their entries. */
function expiredLosses({ files, missing }: HistoryFolder, isOld: (file: HistoryFile) => boolean): HistoryFile[] {
  const staying = [...files.slice(0, 1), ...missing.damaged.filter((file) => !isOld(file))];
  return missing.damaged.filter((file) => isOld(file) && staying.every(({ first }) => file.first < first));
}
