// Adds one backup to a bucket: the pieces that it lacks, and then the list.
import { createHash } from 'node:crypto';
import { readSync } from 'node:fs';
import { basename } from 'node:path';
import { crc32c } from '../../../../actors/base/stores/native-functions.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import { parseHistoryFile } from '../../../../core/data/history/files.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { isHistoryFile, isLog, type OpenFile } from '../data-files.ts';
import { type About, bytesOf, type Manifest, manifestOf, type SavedFile, timeText } from '../manifest.ts';
import {
  type Archive,
  claim,
  listKey,
  listsIn,
  pieceKey,
  piecesIn,
  readList,
  timeOf,
  transferEach,
} from './archive.ts';
import { ADDED_BYTES } from './cipher.ts';
import { type Lock, type LockPorts, withLock } from './locks.ts';

export interface UploadPorts extends Archive, LockPorts {
  readonly progress: (text: string) => void;
}

type Source = Pick<OpenFile, 'path' | 'descriptor' | 'bytes'>;

export interface Uploaded extends Manifest {
  readonly uploadedBytes: number;
  readonly problems: readonly string[];
}

const { pieceBytes, logPieceBytes, lookEveryMs, objectBytesMax } = limits.upkeep.bucket;

/** @param known the problems of the copy. The result has them, and the damaged files. */
export function upload(
  ports: UploadPorts,
  about: About,
  sources: readonly Source[],
  known: readonly string[],
): Promise<Uploaded> {
  return withLock(ports, 'saving', async (lock) => {
    const time = await nextTime(ports, await afterPruning(ports, lock));
    const { files, damaged, uploadedBytes } = await uploadFiles(ports, sources);
    const problems = [...known, ...damaged];
    const manifest = manifestOf(about, files);
    const text = Buffer.from(JSON.stringify(manifest));
    if (text.length > objectBytesMax)
      throw new VedetteError('RESOURCE_EXHAUSTED', `the list of ${files.length} files is too long for a backup`);
    const key = listKey({ ...about, time, isComplete: problems.length === 0 });
    const list = ports.cipher.encrypt(key, text, true);
    // Two brokers with different passphrases may both have found the prefix new.
    await claim(ports, ports.owner);
    lock.check();
    await ports.bucket.put(key, list);
    try {
      lock.check();
    } catch (error) {
      // The list may have arrived after its pieces were pruned.
      await ports.bucket.remove(key);
      throw error;
    }
    return { ...manifest, problems, uploadedBytes: uploadedBytes + list.length };
  });
}

async function afterPruning({ clock, progress }: UploadPorts, lock: Lock): Promise<Millis> {
  for (;;) {
    const { rival, nowMs } = await lock.look();
    if (rival === undefined) return nowMs;
    progress(`waiting for ${rival} …`);
    await new Promise<void>((done) => clock.after(lookEveryMs, done));
  }
}

/** The store's clock may have gone back. The new backup must still be the newest, or it would be pruned at once. */
async function nextTime({ bucket, owner }: UploadPorts, nowMs: Millis): Promise<string> {
  const last = (await listsIn(bucket)).find(({ broker }) => broker === owner.broker);
  return timeText(last !== undefined && timeOf(last) + 1_000 > nowMs ? timeOf(last) + 1_000 : nowMs);
}

/** The history files in this broker's last good backup. Within a cluster, a path always has the same rows, so they are not read again. */
async function savedBefore(ports: UploadPorts): Promise<Map<string, SavedFile>> {
  const { broker, cluster } = ports.owner;
  const last = (await listsIn(ports.bucket)).find(
    (list) => list.isComplete && list.broker === broker && list.cluster === cluster,
  );
  const manifest = last === undefined ? null : await readList(ports, last).catch(() => null);
  return new Map(manifest?.files.filter(isHistoryFile).map((file) => [file.path, file]));
}

async function uploadFiles(ports: UploadPorts, sources: readonly Source[]) {
  const { bucket, cipher, progress } = ports;
  const sizes = new Map<string, number>();
  for await (const { name, bytes } of piecesIn(bucket)) sizes.set(name, bytes);
  const before = await savedBefore(ports);
  const total = sizeText(bytesOf(sources));
  const files: SavedFile[] = [];
  const damaged: string[] = [];
  const buffer = Buffer.allocUnsafe(pieceBytes);
  let doneBytes = 0;
  let uploadedBytes = 0;

  function advance(bytes: number): void {
    doneBytes += bytes;
    progress(`saved ${sizeText(doneBytes)} of ${total}, uploaded ${sizeText(uploadedBytes)}`);
  }

  /** It is done with `contents` before it waits, so all files share one buffer. History files are compressed already. */
  async function putPiece(contents: Buffer, deflates: boolean): Promise<string> {
    const name = cipher.nameOf(contents);
    if (deflates ? sizes.has(name) : sizes.get(name) === contents.length + ADDED_BYTES)
      // The lock's timer must run, however many pieces are there already.
      return new Promise((done) => setImmediate(done, name));
    const object = cipher.encrypt(pieceKey(name), contents, deflates);
    sizes.set(name, object.length);
    await bucket.put(pieceKey(name), object);
    uploadedBytes += object.length;
    return name;
  }

  async function putFile(source: Source): Promise<void> {
    const { path, descriptor, bytes } = source;
    const named = parseHistoryFile(basename(path));
    const step = isLog(source) ? logPieceBytes : pieceBytes;
    const hash = createHash('sha256');
    const pieces: string[] = [];
    let checksum = 0;
    for (let at = 0; at < bytes; at += step) {
      const contents = buffer.subarray(0, Math.min(step, bytes - at));
      try {
        if (readSync(descriptor, contents, { position: at }) < contents.length) throw new Error('it ends early');
      } catch (error) {
        const problem = `${path} cannot be read: ${describeError(error)}`;
        if (named === null) throw new VedetteError('DATA_LOSS', problem);
        return void damaged.push(problem);
      }
      hash.update(contents);
      checksum = crc32c(contents, checksum);
      pieces.push(await putPiece(contents, named === null));
      advance(contents.length);
    }
    if (named !== null && checksum >>> 0 !== named.checksum)
      damaged.push(`${path} has the wrong checksum. Back up another broker`);
    files.push({ path, bytes, sha256: hash.digest('hex'), pieces });
  }

  await transferEach(sources, async (source) => {
    const saved = before.get(source.path);
    const stored = saved?.pieces?.reduce((sum, name) => sum + (sizes.get(name) ?? 0) - ADDED_BYTES, 0);
    if (saved === undefined || stored !== source.bytes) return putFile(source);
    files.push(saved);
    advance(saved.bytes);
  });
  return { files: files.sort((a, b) => (a.path < b.path ? -1 : 1)), damaged, uploadedBytes };
}
