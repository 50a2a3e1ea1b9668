// The time at which each token was last used. It is coarse, so that requests cause almost no writes.
import type { StoredKind } from '../../../core/features/control/document-kind.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { fieldsOf } from '../../base/api/http-route.ts';
import { type DocumentPorts, openStore } from '../control/document-store.ts';

/** Times by id. A document has the tokens whose ids begin with its name. In a token's own document, a write could make its revocation fail. */
const useKind: StoredKind<ReadonlyMap<string, Millis>> = {
  name: 'token-use',
  read: (_, stored) => new Map(Object.entries(fieldsOf(stored)).map(([id, atMs]) => [id, Number(atMs)])),
  stored: (times) => Object.fromEntries(times),
};

export function openLastUse(ports: DocumentPorts, exists: (id: string) => boolean) {
  const store = openStore(useKind, ports);
  const nameOf = (id: string): string => id.slice(0, 1);

  async function write(name: string, ids: readonly string[]): Promise<void> {
    await ports.caughtUp();
    const times = new Map([...(store.all().get(name) ?? [])].filter(([id]) => exists(id)));
    for (const id of ids) if (nameOf(id) === name) times.set(id, ports.clock.now());
    await store.write(name, times, store.versionOf(name));
  }

  return {
    of: (id: string): Millis | undefined => store.all().get(nameOf(id))?.get(id),
    async record(used: readonly string[]): Promise<void> {
      const ids = used.filter(exists);
      // Another broker may have written the document meanwhile.
      for (const name of new Set(ids.map(nameOf))) await write(name, ids).catch(() => write(name, ids));
    },
  };
}
