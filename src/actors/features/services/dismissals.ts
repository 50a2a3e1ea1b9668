// Stores dismissals. They are spread over a few documents by their hosts, so that those of a whole fleet take few writes.
import type { StoredKind } from '../../../core/features/control/document-kind.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { hash32 } from '../../../core/base/hash.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Dismissal } from '../../../core/host/services/coverage.ts';
import { type DocumentPorts, openStore } from '../../cluster/control/document-store.ts';

const DOCUMENTS = 16;

const dismissalKind: StoredKind<{ readonly dismissals: readonly Dismissal[] }> = {
  name: 'dismissal',
  read: (_, stored) => stored as { dismissals: Dismissal[] },
};

export function openDismissals(ports: DocumentPorts) {
  const store = openStore(dismissalKind, ports);
  return {
    completeness: () => store.completeness(),
    all: (): Dismissal[] => [...store.all().values()].flatMap(({ dismissals }) => dismissals),
    /** Rejects with ABORTED if somebody else changes the same document meanwhile. */
    async change(stays: (one: Dismissal) => boolean, added: readonly Dismissal[] = []): Promise<void> {
      await ports.caughtUp();
      const changed = Array.from({ length: DOCUMENTS }, (_, at) => `${at}`).flatMap((name) => {
        const before = store.all().get(name)?.dismissals ?? [];
        const own = added.filter(({ host }) => `${hash32(host) % DOCUMENTS}` === name);
        const value = { dismissals: [...before.filter(stays), ...own] };
        if (JSON.stringify(value).length > limits.control.documents.lengthMax)
          throw new VedetteError('RESOURCE_EXHAUSTED', 'there are too many dismissals: give agents --service NAME=off');
        return own.length === 0 && value.dismissals.length === before.length ? [] : { name, value };
      });
      await Promise.all(changed.map(({ name, value }) => store.write(name, value, store.versionOf(name))));
    },
  };
}
