// Compares the installed packages of a host with those of before, and gathers the differences of one run of the package manager.
//
// The databases are read, and not the logs: these are rotated, have no time zone, and rpm has none.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { BASE_PACKAGE, familyOf, MINOR_PACKAGE } from '../../host/services/families.ts';
import type { ChangedThing, HostChange } from './host-change.ts';

/** The version of each package. Of several, such as kernels, the highest counts. */
export type Versions = ReadonlyMap<string, string>;

const { runGapMs, thingsMax } = limits.hostChanges;

/** `~` comes before the end of a text, and letters before other characters. */
const orderOf = (character = ''): number =>
  character === '~' ? -1 : character === '' ? 0 : character.charCodeAt(0) + (/[a-z]/i.test(character) ? 0 : 256);

function compareParts(a: string, b: string): number {
  const left = a.split(/(\d+)/);
  const right = b.split(/(\d+)/);
  for (let at = 0; at < Math.max(left.length, right.length); at++) {
    const one = left[at] ?? '';
    const other = right[at] ?? '';
    if (at % 2 === 1 && Number(one) !== Number(other)) return Number(one) - Number(other);
    for (let place = 0; at % 2 === 0 && place < Math.max(one.length, other.length); place++)
      if (one[place] !== other[place]) return orderOf(one[place]) - orderOf(other[place]);
  }
  return 0;
}

/** By Debian's rules for `EPOCH:VERSION-REVISION`. Those of rpm differ only for unusual versions. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [a, b].map((version) => /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/s.exec(version));
  return [1, 2, 3].map((part) => compareParts(left?.[part] ?? '', right?.[part] ?? '')).find(Boolean) ?? 0;
}

function highest(packages: Iterable<readonly [name: string, version: string]>): Versions {
  const versions = new Map<string, string>();
  for (const [name, version] of packages) {
    const other = versions.get(name);
    if (version !== '' && (other === undefined || compareVersions(version, other) > 0)) versions.set(name, version);
  }
  return versions;
}

/** @param texts dpkg's file `status`, and then the files in `updates`, which replace its paragraphs while dpkg runs. */
export function parseDpkgStatus(texts: readonly string[]): Versions {
  const packages = new Map<string, [string, string]>();
  for (const paragraph of texts.flatMap((text) => text.split('\n\n'))) {
    const field = (pattern: RegExp) => pattern.exec(paragraph)?.[1] ?? '';
    const name = field(/^Package: (\S+)/m);
    const isGone = /^Status: .*(?:not-installed|config-files)$/m.test(paragraph);
    // An upgrade may change the architecture, unless several can be installed.
    const architecture = /^Multi-Arch: same$/m.test(paragraph) ? field(/^Architecture: (\S+)/m) : '';
    if (name !== '') packages.set(`${name}:${architecture}`, [name, isGone ? '' : field(/^Version: (\S+)/m)]);
  }
  return highest(packages.values());
}

export const RPM_FORMAT = '%{NAME} %|EPOCH?{%{EPOCH}:}:{}|%{VERSION}-%{RELEASE} %{INSTALLTIME}\\n';

/** Parses the output of `rpm -qa` with `RPM_FORMAT`. The keys of repositories look like packages there. */
export function parseRpmList(output: string): { versions: Versions; times: ReadonlyMap<string, Millis> } {
  const lines = Array.from(output.matchAll(/^(?!gpg-pubkey )(\S+) (\S+) (\d+)$/gm));
  lines.sort((a, b) => Number(a[3]) - Number(b[3]));
  return {
    versions: highest(lines.map(([, name = '', version = '']) => [name, version])),
    times: new Map(lines.map(([, name = '', , seconds]) => [name, 1_000 * Number(seconds)])),
  };
}

export function changedPackages(before: Versions, after: Versions, timeOf: (name: string) => Millis): ChangedThing[] {
  return [...new Set([...after.keys(), ...before.keys()])].flatMap((name): ChangedThing[] => {
    const from = before.get(name);
    const to = after.get(name);
    if (from === to) return [];
    const atMs = timeOf(name);
    if (to === undefined) return [{ name, verb: 'removed', detail: '', atMs }];
    if (from === undefined) return [{ name, verb: 'installed', detail: `in version ${to}`, atMs }];
    const verb = compareVersions(to, from) < 0 ? 'downgraded' : 'upgraded';
    return [{ name, verb, detail: `from ${from} to ${to}`, atMs }];
  });
}

/**
 * Returns the runs that these changes begin or continue, oldest first. A pause ends a run, and so does a second change of a package.
 * @param last the newest run so far.
 */
export function runsOf(last: readonly ChangedThing[], changed: readonly ChangedThing[]): (readonly ChangedThing[])[] {
  const runs = [[...last]];
  let names = new Set(last.map(({ name }) => name));
  for (const thing of changed.toSorted((a, b) => a.atMs - b.atMs)) {
    if (names.has(thing.name) || Math.abs(thing.atMs - (runs.at(-1)?.at(-1)?.atMs ?? 0)) > runGapMs) {
      runs.push([]);
      names = new Set();
    }
    runs.at(-1)?.push(thing);
    names.add(thing.name);
  }
  return runs.filter((run, at) => run.length > (at === 0 ? last.length : 0));
}

/** The packages of what runs on the host come first, so they are kept however long the run is. @param running names of units. */
export function changeOfRun(run: readonly ChangedThing[], running: readonly string[]): HostChange {
  const families = new Set(running.map(familyOf));
  const rank = ({ name }: ChangedThing): number =>
    (families.has(familyOf(name)) ? 0 : BASE_PACKAGE.test(name) ? 2 : 4) + Number(MINOR_PACKAGE.test(name));
  const things = run.toSorted((a, b) => rank(a) - rank(b) || a.name.length - b.name.length).slice(0, thingsMax);
  const { name, detail, atMs = 0 } = run[0] ?? {};
  return { kind: 'packages', key: `${atMs} ${name} ${detail}`, atMs, things, count: run.length };
}
