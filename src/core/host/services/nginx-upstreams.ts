// Finds the upstreams of nginx that are on its own host. The list of listeners tells whether they run, so the agent connects to none.
import { limits } from '../../base/limits.ts';
import { isLoopbackHost } from './listeners.ts';
import type { NginxConfig } from './nginx-config.ts';

export interface Upstream {
  /** The name of its block, or its address. */
  readonly name: string;
  /** Ports and paths of sockets. One that listens is enough. */
  readonly places: readonly (number | string)[];
}

/** /var/run is a link. */
export const withoutVar = (path: string): string => path.replace(/^\/var(?=\/run\/)/, '');

function placeOf(address: string): number | string | undefined {
  if (address.startsWith('unix:/')) return withoutVar(address.slice('unix:'.length));
  const [, host = '', port] = /^(.*):(\d{1,5})$/.exec(address) ?? [];
  return isLoopbackHost(host) ? Number(port) : undefined;
}

/** Leaves out a block that also has a server elsewhere. */
export function localUpstreams({ passes, groups }: NginxConfig): Upstream[] {
  const names = new Set(Array.from(passes, (pass) => /^(?:\w+:\/\/)?(unix:[^:$]*|[^/$]*)/.exec(pass)?.[1] ?? ''));
  const upstreams = [...names].flatMap((name) => {
    const addresses = groups.get(name) ?? [name];
    const places = addresses.flatMap((address) => placeOf(address) ?? []);
    return places.length === addresses.length ? { name, places } : [];
  });
  return upstreams.slice(0, limits.services.upstreamsMax);
}
