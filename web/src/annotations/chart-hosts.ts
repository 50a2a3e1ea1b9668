// The hosts that a chart is about. They decide which annotations it shows.
import { type Accessor, createContext } from 'solid-js';
import { compileGlob, isGlob } from '../../../src/core/data/model/names.ts';
import { hostName } from '../store/host.ts';

/** The names and globs of a page's hosts, for charts that do not know their own. Empty: all hosts. */
export const PageHosts = createContext<Accessor<readonly string[]>>();

const withoutPort = (name: string) => name.replace(/:\d+$/, '');

/** Returns a function that tells whether the hosts of an annotation include one of these. The brokers decide in the same way. */
export function isAbout(wanted: readonly string[]): (hosts: readonly string[]) => boolean {
  const names = new Set(wanted.flatMap((name) => [name, withoutPort(name)]));
  const globs = wanted.filter(isGlob).map(compileGlob);
  const known = new Map<string, boolean>();
  function matches(host: string): boolean {
    const name = hostName(host);
    const found =
      known.get(name) ??
      (names.has(name) ||
        wanted.includes(withoutPort(name)) ||
        globs.some((test) => test(name) || test(withoutPort(name))) ||
        (isGlob(name) && [...names].some(compileGlob(name))));
    known.set(name, found);
    return found;
  }
  return (hosts) => wanted.length === 0 || hosts.length === 0 || hosts.some(matches);
}
