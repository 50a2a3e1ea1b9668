// Stores copies of another broker's files. That broker may have merged other neighbours, and a block cannot be split by entries. So the
// copy widens until both brokers have a file that ends at the same entry:
//
//   here    | 1–21, damaged  | 22–33     | 34–36 |
//   there   | 1–9  | 10–22    | 23–36            |     all three are copied
//
// Invariant: nothing that can be read here is given up before intact copies of all its entries are on the disk.
import { VedetteError } from '../../../../core/base/errors.ts';
import { covers, entriesOf, type HistoryFile, overlaps, type Part } from '../../../../core/data/history/files.ts';
import type { SizedFile } from '../../../../core/data/history/merge-plan.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import { finish, joinBytes } from '../../../../core/base/work.ts';
import type { AllFiles } from './all-files.ts';
import type { HistoryStorePorts } from '../create-history-store.ts';
import type { HistoryFolder } from './history-folder.ts';
import type { HistoryStore, OfferedFiles } from '../history-store.ts';

const refusal = (message: string): VedetteError => new VedetteError('DATA_LOSS', message);

/** The files that can be read here, at least in part, and have some of these entries. */
const heldIn = (folder: HistoryFolder, part: Part): HistoryFile[] =>
  [...folder.files, ...folder.remains()].filter((file) => overlaps(file, part));

function withNeighbours(folder: HistoryFolder, file: HistoryFile, offered: readonly HistoryFile[]): HistoryFile[] {
  for (let wanted = [file]; ; ) {
    const held = heldIn(folder, entriesOf(wanted));
    const entries = entriesOf([...wanted, ...held]);
    const wider = offered.filter((other) => overlaps(other, entries));
    if (wider.length <= wanted.length) return wanted;
    wanted = wider;
  }
}

function checkReplaces(folder: HistoryFolder, wanted: readonly HistoryFile[]): void {
  const needed = heldIn(folder, entriesOf(wanted)).find((file) => !covers(wanted, file));
  if (needed !== undefined)
    throw refusal(
      `its files cannot replace ${folder.directory.pathOf(needed.name)}, because they lack some of its rows`,
    );
}

async function fetchFile(file: HistoryFile, { read }: OfferedFiles, crc32c: Crc32c) {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  let checksum = 0;
  for (let next = await read(file, 0); next.length > 0; next = await read(file, bytes)) {
    chunks.push(next);
    bytes += next.length;
    checksum = crc32c(next, checksum);
  }
  return { contents: finish(joinBytes(chunks)), isIntact: checksum >>> 0 === file.checksum };
}

export async function adopt(
  all: AllFiles,
  { disk, tools, warn }: HistoryStorePorts,
  ...[shard, level, lacking, offered]: Parameters<HistoryStore['adopt']>
): Promise<void> {
  const files = all.of(shard);
  const folder = files[level];
  const isAllMissing = (file: Part): boolean => heldIn(folder, file).length === 0;
  if (!offered.intact.includes(lacking) && !isAllMissing(lacking)) return;
  const wanted = withNeighbours(folder, lacking, offered.intact);
  checkReplaces(folder, wanted);
  const misfit = wanted.find((file) => !files.fits(level, file));
  if (misfit !== undefined)
    throw refusal(`${misfit.name} does not go with the other file of its part here, because their formats differ`);
  const { damaged } = folder.missing;
  const draftOf = (file: HistoryFile): string => folder.draftOf(file, '.copy');
  try {
    const fetched: SizedFile[] = [];
    for (const file of wanted) {
      const { contents, isIntact } = await fetchFile(file, offered, tools.crc32c);
      if (wanted.length > 1 && all.freeBytes() < contents.length)
        throw refusal(`the disk has no room for the ${wanted.length} files that are needed with ${lacking.name}`);
      await folder.writeDraft(file, contents, '.copy');
      if (!isIntact && isAllMissing(file)) folder.keepDamaged(draftOf(file), file);
      if (!isIntact) throw refusal(`the copy of ${file.name} has the wrong checksum`);
      fetched.push({ ...file, bytes: contents.length });
    }
    // Files may have been merged during the copy.
    if (covers(folder.files, lacking)) return;
    checkReplaces(folder, wanted);
    for (const file of fetched) await folder.publish(draftOf(file), file);
  } finally {
    for (const draft of wanted.map(draftOf)) if (disk.exists(draft)) disk.remove(draft);
  }
  void files.trySave();
  for (const { name } of damaged.filter((old) => covers(folder.files, old)))
    warn(`the damaged or lost file ${folder.directory.pathOf(name)} was replaced by another broker's copy`);
}
