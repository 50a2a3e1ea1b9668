// A bucket in memory. test/contract/bucket.test.ts compares it with a real one.
import type { Bucket } from '../../src/actors/transports/s3/bucket.ts';
import type { Clock } from '../../src/streams/time/clock.ts';

export type Objects = Map<string, { readonly contents: Buffer; readonly modifiedMs: number }>;

/** @param before gets each request, such as `put KEY`, and may delay it or throw. */
export const memoryBucket = (
  objects: Objects,
  clock: Clock,
  before: (request: string) => unknown = () => {},
): Bucket => ({
  name: 's3://memory',
  async put(key, contents) {
    await before(`put ${key}`);
    objects.set(key, { contents, modifiedMs: clock.now() });
  },
  async get(key) {
    await before(`get ${key}`);
    return objects.get(key)?.contents ?? null;
  },
  async remove(key) {
    await before(`remove ${key}`);
    objects.delete(key);
  },
  async *list(start) {
    await before(`list ${start}`);
    for (const [key, { contents, modifiedMs }] of objects)
      if (key.startsWith(start)) yield { key, bytes: contents.length, modifiedMs };
  },
});

export async function keysIn(bucket: Bucket, start = ''): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of bucket.list(start)) keys.push(key);
  return keys.sort();
}

export const failureOf = (work: Promise<unknown>): Promise<string> => work.then(() => 'no failure', String);
