// The backups of one cluster in a bucket. All its brokers share them.
//
//   vedette.json                            the format, the first id of the cluster, and a check of the passphrase
//   pieces/NAME.piece                       a part of a file, named after its contents
//   lists/TIME-CLUSTER-BROKER.complete      one backup: its backup.json, with the pieces of each file; or .incomplete
//   locks/CLUSTER-BROKER-SCOPE.saving       or .pruning (locks.ts)
//
// Invariants
//   1. A list is written after its pieces, and removed before them. So a process may die at any point.
//   2. Pieces and lists are encrypted (cipher.ts).
//   3. Objects with other names are not ours, and are never touched.
import { z } from 'zod';
import type { Identity } from '../../../../actors/base/stores/identity.ts';
import type { Bucket } from '../../../../actors/transports/s3/bucket.ts';
import { VedetteError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { forEachConcurrently } from '../../../../streams/concurrency.ts';
import { type Manifest, parseManifest } from '../manifest.ts';
import { type Cipher, createCipher } from './cipher.ts';
import type { ListedObject } from '../../../../actors/transports/s3/answers.ts';

export interface Archive {
  readonly bucket: Bucket;
  readonly cipher: Cipher;
}

export type Owner = Pick<Identity, 'broker' | 'cluster' | 'formerly'>;

export interface ListName {
  /** When the backup began, by the clock of the store: 2027-01-15T030000Z. The times of one broker never go back. */
  readonly time: string;
  readonly cluster: string;
  readonly broker: string;
  readonly isComplete: boolean;
}

const HEAD = 'vedette.json';
const FORMAT = 1;
/** More than one, because a list may be damaged, too. */
const LISTS_TRIED = 3;
const headShape = z.object({ format: z.int(), cluster: z.string().max(100), check: z.string() });
type Head = z.infer<typeof headShape>;

export const pieceKey = (name: string): string => `pieces/${name}.piece`;

export const listKey = ({ time, cluster, broker, isComplete }: ListName): string =>
  `lists/${time}-${cluster}-${broker}.${isComplete ? 'complete' : 'incomplete'}`;

export const timeOf = ({ time }: ListName): Millis => Date.parse(time.replace(/T(..)(..)/, 'T$1:$2:'));

const refused = (message: string) => new VedetteError('FAILED_PRECONDITION', message);
const checkOf = (cipher: Cipher): string => cipher.nameOf(Buffer.from(HEAD));

/** A restore gives a cluster a new id, but it keeps its prefix. */
const firstIdOf = ({ cluster, formerly }: Owner): string => formerly[0] ?? cluster;

/** @throws VedetteError FAILED_PRECONDITION */
export function parseHead(text: string, place: string): Head {
  try {
    const head = headShape.parse(JSON.parse(text));
    if (head.format === FORMAT) return head;
  } catch {
    // The error below says more.
  }
  throw refused(
    `${place}/${HEAD} is damaged, or was made by a newer version of vedette or by another program. If it is damaged, delete that object: a restore does not need it, and the next backup writes it again`,
  );
}

/** Returns the error in place of a head that cannot be read. @throws VedetteError if a newer version has written it. */
async function readHead(bucket: Bucket): Promise<Head | VedetteError | null> {
  const text = (await bucket.get(HEAD))?.toString();
  try {
    return text === undefined ? null : parseHead(text, bucket.name);
  } catch (error) {
    if (Number(/"format":(\d+)/.exec(text ?? '')?.[1]) > FORMAT) throw error;
    return error as VedetteError;
  }
}

/** Null if the head is that of this cluster and this passphrase. */
function problemOf({ bucket, cipher }: Archive, head: Head | VedetteError, cluster: string): VedetteError | null {
  if (head instanceof VedetteError) return head;
  if (head.cluster !== cluster)
    return refused(`${bucket.name} has the backups of another cluster, ${head.cluster}. Use another prefix`);
  if (head.check !== checkOf(cipher))
    return refused(`the passphrase is wrong: the backups in ${bucket.name} were made with another --passphrase-file`);
  return null;
}

/** A list that can be decrypted proves the cluster and the passphrase, whatever has become of the head. */
async function opensList(archive: Archive, lists: readonly ListName[]): Promise<boolean> {
  for (const list of lists.slice(0, LISTS_TRIED)) {
    const object = await archive.bucket.get(listKey(list));
    if (object !== null && archive.cipher.decrypt(listKey(list), object) !== null) return true;
  }
  return false;
}

/** For a restore, which writes nothing. */
export async function openArchive(bucket: Bucket, passphrase: string): Promise<Archive> {
  const lists = await listsIn(bucket);
  if (lists.length === 0) throw refused(`there is no backup in ${bucket.name}. Check the bucket and the prefix`);
  const head = await readHead(bucket);
  const archiveFor = (cluster: string): Archive => ({ bucket, cipher: createCipher(passphrase, cluster) });
  const named = head === null || head instanceof VedetteError ? '' : head.cluster;
  const archive = archiveFor(named);
  const problem =
    head === null
      ? new VedetteError('DATA_LOSS', `${bucket.name}/${HEAD} is missing`)
      : problemOf(archive, head, named);
  if (problem === null) return archive;
  for (const cluster of new Set([named, ...lists.map((list) => list.cluster)])) {
    const other = archiveFor(cluster);
    if (await opensList(other, lists)) return other;
  }
  throw problem;
}

export const archiveOf = (bucket: Bucket, passphrase: string, owner: Owner): Archive => ({
  bucket,
  cipher: createCipher(passphrase, firstIdOf(owner)),
});

/** Marks a new prefix as this cluster's, or repairs the mark. Resolves to true if it was new. @throws VedetteError if the cluster may not write there. */
export async function claim(archive: Archive, owner: Owner): Promise<boolean> {
  const { bucket, cipher } = archive;
  const cluster = firstIdOf(owner);
  if (cluster === '') throw refused(`${owner.broker} does not belong to a cluster yet`);
  // The list comes first: some stores create a missing bucket at the first write.
  const lists = await listsIn(bucket);
  const head = await readHead(bucket);
  const problem = head === null ? null : problemOf(archive, head, cluster);
  const isProven = (head !== null && problem === null) || (await opensList(archive, lists));
  if (!isProven && problem !== null) throw problem;
  if (!isProven && lists.length > 0)
    throw refused(`the backups in ${bucket.name} are of another cluster, or were made with another --passphrase-file`);
  // Two running clusters would prune each other's backups.
  const former = owner.formerly.find((id) => id === lists[0]?.cluster);
  if (former !== undefined && lists.some((list) => list.cluster === owner.cluster))
    throw refused(
      `this cluster was restored from ${former}, which still makes backups in ${bucket.name}. Use another prefix`,
    );
  if (head !== null && problem === null) return false;
  await bucket.put(HEAD, Buffer.from(`${JSON.stringify({ format: FORMAT, cluster, check: checkOf(cipher) })}\n`));
  return lists.length === 0;
}

/** The newest comes first. */
export async function listsIn(bucket: Bucket): Promise<ListName[]> {
  const lists: ListName[] = [];
  for await (const { key } of bucket.list('lists/')) {
    const [, time, cluster = '', broker = '', ending] =
      /^lists\/(\d{4}-\d\d-\d\dT\d{6}Z)-(\w+)-([^/]+)\.(complete|incomplete)$/.exec(key) ?? [];
    if (time !== undefined) lists.push({ time, cluster, broker, isComplete: ending === 'complete' });
  }
  return lists.sort((a, b) => (listKey(a) < listKey(b) ? 1 : -1));
}

export async function* piecesIn(bucket: Bucket): AsyncIterable<ListedObject & { readonly name: string }> {
  for await (const object of bucket.list('pieces/')) {
    const name = /^pieces\/([\da-f]{32})\.piece$/.exec(object.key)?.[1];
    if (name !== undefined) yield { name, ...object };
  }
}

/** @throws VedetteError NOT_FOUND, or DATA_LOSS if the object is damaged. */
export async function readObject({ bucket, cipher }: Archive, key: string): Promise<Buffer> {
  const object = await bucket.get(key);
  if (object === null) throw new VedetteError('NOT_FOUND', `${bucket.name}/${key} is missing`);
  const contents = cipher.decrypt(key, object);
  if (contents === null) throw new VedetteError('DATA_LOSS', `${bucket.name}/${key} is damaged`);
  return contents;
}

export async function readList(archive: Archive, list: ListName): Promise<Manifest> {
  const text = (await readObject(archive, listKey(list))).toString();
  return parseManifest(JSON.parse(text), `${archive.bucket.name}/${listKey(list)}`);
}

/** After a failure it begins no more, and waits for the others, so that the caller can clean up. */
export async function transferEach<Item>(items: readonly Item[], run: (item: Item) => Promise<void>): Promise<void> {
  const errors: unknown[] = [];
  await forEachConcurrently(items, limits.upkeep.bucket.requestsAtOnce, async (item) => {
    if (errors.length === 0) await run(item).catch((error: unknown) => errors.push(error));
  });
  if (errors.length > 0) throw errors[0];
}
