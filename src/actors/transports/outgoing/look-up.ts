// Finds the addresses for a connection. Node.js asks the system for only two names at a time, so a few that hang would hold up all others.
//
//   the system ──────────────────────────────▶ the first answer counts, but only the system's failure
//       └─ it is slow ─▶ hosts file and DNS ─▶
//              └─ they are slow ─▶ the system's recent answer
import { setTimeout } from 'node:timers/promises';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { cached } from '../../../core/base/cached.ts';
import { limits } from '../../../core/base/limits.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { createNames, type Names, type NameSources } from '../probes/names.ts';

const { directlyAfterMs, recentAfterMs, recentMs, recentMax } = limits.http.names;

export function createLookUp(sources: NameSources): Names['addressesOf'] {
  const names = createNames({ ...sources, askSystem: () => Promise.resolve([]) });
  // The system's look-ups cannot be cancelled, so those of one name would pile up.
  const running = new Map<string, Promise<string[]>>();
  const recent = new BoundedMap<string, { readonly addresses: string[]; readonly at: number }>(recentMax);

  async function askSystem(host: string): Promise<string[]> {
    const addresses = await sources.askSystem(host).finally(() => {
      running.delete(host);
      recent.delete(host);
    });
    recent.set(host, { addresses, at: performance.now() });
    return addresses;
  }

  return (host, stopping) => {
    const ending = new AbortController();
    const { signal } = ending;
    let stopListening = () => {};
    return new Promise<string[]>((resolve, reject) => {
      const after = (ms: number, step: () => unknown) =>
        void setTimeout(ms, null, { signal })
          .then(step)
          .catch(() => {});
      stopListening = whenAborted(stopping, reject);
      cached(running, host, () => askSystem(host)).then(resolve, reject);
      after(directlyAfterMs, () => names.addressesOf(host, signal).then(resolve));
      after(recentAfterMs, () => {
        const known = recent.get(host);
        if (known !== undefined && performance.now() - known.at < recentMs) resolve(known.addresses);
      });
    }).finally(() => {
      stopListening();
      ending.abort();
    });
  };
}
