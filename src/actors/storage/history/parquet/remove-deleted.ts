// Takes the rows of deleted hosts out of the files that an export has written earlier. The folder's note lists the deletions that are done.
//
// Deletions of releases up to 0.7.0 take nothing out, because those releases promised that an export keeps its rows.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hasCode } from '../../../../core/base/errors.ts';
import { historyFile } from '../../../../core/data/history/files.ts';
import { type Deletions, keptFromMs, withDeletions } from '../../../../core/data/model/deletions.ts';
import { exportedIn, type ExportPorts } from './export-files.ts';

/** Tools that read a folder of Parquet files skip names that begin with a dot. */
const NOTE = '.deleted';

/** @param damaged gets the paths of files that cannot be read. The next run tries them again. @returns the number of rewritten files. */
export async function removeDeleted(
  { disk, engine }: ExportPorts,
  folder: string,
  all: Deletions,
  damaged: Set<string>,
): Promise<number> {
  const note = `${folder}/${NOTE}`;
  const done = new Set(existsSync(note) ? readFileSync(note, 'utf8').split('\n') : []);
  const lines = Array.from(all, ([host, own]) => ({ host, line: `${own.at(-1)?.index} ${host}` }));
  const fresh = lines.flatMap(({ host, line }) => (done.has(line) ? [] : host));
  if (fresh.length === 0) return 0;
  let written = 0;
  let isDone = true;
  function skipDamaged(error: unknown): null {
    if (!hasCode(error, 'DATA_LOSS')) throw error;
    damaged.add(error.field ?? error.message);
    isDone = false;
    return null;
  }
  for (const file of exportedIn(disk, folder)) {
    const hosts = fresh.filter((host) => keptFromMs(withDeletions(file, all), host) === Number.POSITIVE_INFINITY);
    const path = `${folder}/${file.name}`;
    const draft = `${folder}/${file.first}-${file.last}.part`;
    const rest = hosts.length === 0 ? null : await engine.copyWithout(path, hosts, draft).catch(skipDamaged);
    if (rest === null) continue;
    disk.rename(draft, `${folder}/${historyFile({ ...file, checksum: rest.checksum }).name}`);
    disk.syncDirectory(folder);
    rmSync(path);
    written++;
  }
  disk.makeDirectory(folder);
  if (isDone) writeFileSync(note, lines.map(({ line }) => `${line}\n`).join(''));
  return written;
}
