// Adds one backup to a bucket: the pieces that are missing or damaged, and then the list.
import { createHash } from 'node:crypto';
import { readSync } from 'node:fs';
import { basename } from 'node:path';
import { crc32c } from '../../../../actors/base/stores/native-functions.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import { parseHistoryFile } from '../../../../core/data/history/files.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { isLog, type OpenFile } from '../data-files.ts';
import { type About, bytesOf, type Manifest, manifestOf, type SavedFile, timeText } from '../manifest.ts';
import { type Archive, claim, listKey, listsIn, pieceKey, timeOf, transferEach } from './archive.ts';
import { type Lock, type LockPorts, withLock } from './locks.ts';
import { findStoredPieces, type StoredPieces } from './stored-pieces.ts';

export interface UploadPorts extends Archive, LockPorts {
  readonly progress: (text: string) => void;
}

type Source = Pick<OpenFile, 'path' | 'descriptor' | 'bytes'>;

export interface Uploaded extends Manifest {
  readonly uploadedBytes: number;
  /** The history that the bucket had, and that was not read back. */
  readonly unreadBytes: number;
  readonly replacedPieces: number;
  readonly lostPieces: number;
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
    const nowMs = await afterPruning(ports, lock);
    const time = await nextTime(ports, nowMs);
    const stored = await findStoredPieces(ports, ports.owner, nowMs);
    const { files, damaged, uploadedBytes } = await uploadFiles(ports, sources, stored);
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
    return {
      ...manifest,
      problems,
      uploadedBytes: uploadedBytes + list.length,
      unreadBytes: stored.unreadBytes(),
      replacedPieces: stored.damagedCount(),
      lostPieces: stored.lostCount,
    };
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

async function uploadFiles(ports: UploadPorts, sources: readonly Source[], stored: StoredPieces) {
  const { bucket, cipher, progress } = ports;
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
    const isThere = stored.has(name);
    const own = isThere ? Buffer.from(contents) : contents;
    if (isThere && (await stored.isWhole(name)))
      // The lock's timer must run, however often a piece is repeated.
      return new Promise((done) => setImmediate(done, name));
    const object = cipher.encrypt(pieceKey(name), own, deflates);
    stored.add(name);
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
    const saved = await stored.savedAs(source.path, source.bytes);
    if (saved === undefined) return putFile(source);
    files.push(saved);
    advance(saved.bytes);
  });
  return { files: files.sort((a, b) => (a.path < b.path ? -1 : 1)), damaged, uploadedBytes };
}
