// A probe asks a server for a sign of life, without a login. The files in services/ have the probes.
import { isLoopbackHost } from './listeners.ts';
import { endpointOf } from './settings.ts';

/** Bytes are Latin-1 text, and patterns are regular expressions over it. */
export interface Probe {
  readonly send?: string;
  /** Without it, the agent closes its half of the connection, and the answer is that the server closes the other. */
  readonly expect?: string;
  /** By cause: the answers of a server that turns clients away, and of one that is down. */
  readonly refuses?: Readonly<Record<string, string>>;
  readonly down?: Readonly<Record<string, string>>;
  /** Sent after the answer. */
  readonly goodbye?: string;
  /** `local` is a Unix socket or loopback. */
  readonly via?: 'tcp' | 'local';
  /** Set if the server logs each probe. A number is for one that never rests: the seconds between two probes while its process stands still. */
  readonly logs?: boolean | number;
  /** The connections that the server keeps for admins. It refuses other users only after their login, which a probe never reaches. */
  readonly spare?: number;
}

/** One way to probe a server. */
export interface Way {
  /** Stays the same over a restart of the agent. */
  readonly key: string;
  readonly probe: Probe;
  readonly address: string;
  readonly hasTls: boolean;
}

export type Verdict = { readonly kind: 'up' } | { readonly kind: 'refuses' | 'down'; readonly cause: string };

function mayUse({ via }: Probe, address: string): boolean {
  if (address.startsWith('/')) return via !== 'tcp';
  return via !== 'local' || isLoopbackHost(endpointOf(address)?.host ?? '');
}

/** Returns the best first. Each probe goes to the first address that it may use. */
export function waysOf(probes: readonly Probe[], addresses: readonly string[]): Way[] {
  const plain = probes.flatMap((probe, index): Way[] => {
    const address = addresses.find((one) => mayUse(probe, one));
    return address === undefined ? [] : [{ key: `${index} ${address}`, probe, address, hasTls: false }];
  });
  const talking = plain.filter(({ probe }) => probe.expect !== undefined);
  const secure = talking
    .filter(({ address }) => !address.startsWith('/'))
    .map((way) => ({ ...way, key: `${way.key} tls`, hasTls: true }));
  // An empty probe always gets its answer, but many servers with TLS log it.
  return [...talking, ...secure, ...plain.filter((way) => !talking.includes(way))];
}

/** Returns undefined if the probe does not know these bytes. */
export function verdictOf(probe: Probe, answer: string): Verdict | undefined {
  const fits = (pattern: string): boolean => new RegExp(pattern, 's').test(answer);
  for (const kind of ['refuses', 'down'] as const)
    for (const [cause, pattern] of Object.entries(probe[kind] ?? {})) if (fits(pattern)) return { kind, cause };
  return fits(probe.expect ?? '') ? { kind: 'up' } : undefined;
}
