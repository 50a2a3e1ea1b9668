// Faults of history files on a real disk, and the exchange that repairs them.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createFileExchange, type FileExchange } from '../../src/actors/storage/history/files/file-exchange.ts';
import { HISTORY_LEVELS, type HistoryStore } from '../../src/actors/storage/history/history-store.ts';
import type { Disk } from '../../src/actors/base/stores/disk/disk.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';

/** A disk for a broker that is killed: after some changes, there are no more, and nothing is answered. Changes that have begun are carried out. */
export function mortalDisk(changes: number) {
  const real = createNodeDisk();
  let left = changes;
  let begun = 0;
  let die = () => {};
  const death = new Promise<void>((resolve) => {
    die = resolve;
  });
  const changing = new Set<PropertyKey>(['makeDirectory', 'create', 'rename', 'publish', 'remove', 'discard']);
  /** These do not answer through a callback. */
  const immediate = new Set<PropertyKey>(['makeDirectory', 'rename', 'remove']);
  const disk = new Proxy(real, {
    get(_, name: keyof Disk) {
      const method = real[name] as (...args: unknown[]) => unknown;
      if (!changing.has(name)) return method;
      return (...args: unknown[]) => {
        const isAlive = left-- > 0;
        if (immediate.has(name)) {
          if (isAlive) return method(...args);
          if (begun === 0) die();
          throw new Error('killed');
        }
        if (!isAlive) {
          if (begun === 0) die();
          return undefined;
        }
        begun++;
        const answer = args.pop() as (...results: unknown[]) => void;
        return method(...args, (...results: unknown[]) => {
          begun--;
          if (left >= 0) answer(...results);
          else if (begun === 0) die();
        });
      };
    },
  });
  function kill(): Promise<void> {
    left = -1;
    if (begun === 0) die();
    return death;
  }
  return { disk, death, kill };
}

/** Two brokers that hold the same shard, and copy files from each other. */
export function pair(one: HistoryStore, other: HistoryStore, replicas = ['a', 'b'] as BrokerId[]) {
  const [a, b] = ['a', 'b'] as BrokerId[] as [BrokerId, BrokerId];
  const exchangeOf = (self: BrokerId, store: HistoryStore, peer: () => FileExchange): FileExchange =>
    createFileExchange(
      {
        self,
        brokers: () => [{ id: a }, { id: b }],
        replicasOf: () => replicas,
        nextOf: () => 0,
        client: () => ({ readHistory: (request) => peer().answer(request) }),
      },
      store,
      () => {},
    );
  const first: FileExchange = exchangeOf(a, one, () => second);
  const second: FileExchange = exchangeOf(b, other, () => first);
  return { first, second };
}

export const damagedIn = (store: HistoryStore): number =>
  HISTORY_LEVELS.flatMap((level) => store.missing(0, level).damaged).length;

/** Flips a bit. */
export function damage(folder: string, prefix: string): void {
  const [victim = ''] = readdirSync(folder).filter((name) => name.startsWith(prefix));
  const bytes = readFileSync(`${folder}/${victim}`);
  bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 4;
  writeFileSync(`${folder}/${victim}`, bytes);
}
