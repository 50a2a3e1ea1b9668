// Fetches in advance what a message would need from the disk: addresses, because a look-up reads /etc; the host's authorities; the code for mail.
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import { systemAuthorities, versionOfSystemAuthorities } from '../outgoing/authorities.ts';
import { addressesOf, type Prepared } from '../outgoing/open-socket.ts';
import { blocksIn } from '../outgoing/trust.ts';
import { hostOf } from '../outgoing/url-parts.ts';
import { proxyFor } from './proxy.ts';
import { loadMailer } from './send-mail.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

export interface Preparation {
  /** A new object after each change. */
  readonly current: () => Prepared;
  /** @param others further hosts to look up. */
  readonly renew: (receivers: readonly Receiver[], others: readonly string[]) => Promise<void>;
}

/** A proxy looks up the receiver's name itself. */
function firstHopOf(receiver: Receiver): string[] {
  const url = parseUrl(receiver.url) && parseUrl(proxyFor(receiver, process.env) || receiver.url);
  return url ? [hostOf(url)] : [];
}

export function prepareSending(): Preparation {
  let prepared: Prepared = {};
  return {
    current: () => prepared,
    async renew(receivers, others) {
      const hosts = new Set([...receivers.flatMap(firstHopOf), ...others]);
      const addresses = new Map([...(prepared.addresses ?? [])].filter(([host]) => hosts.has(host)));
      const version = versionOfSystemAuthorities();
      if (version !== prepared.authorities?.version)
        prepared = { ...prepared, authorities: { version, texts: [blocksIn(systemAuthorities()).join('\n')] } };
      // One at a time, because the disk needs the other threads of the pool.
      for (const host of hosts) {
        const found = await addressesOf(host).catch(() => null);
        if (found === null || found.toSorted().join() === addresses.get(host)?.toSorted().join()) continue;
        prepared = { ...prepared, addresses: addresses.set(host, found) };
      }
      if (receivers.some((receiver) => kindOf(receiver).isMail)) await loadMailer();
    },
  };
}
