// The search for hosts, on Hosts and Compare. Case does not matter.
//
//   web  eu-west             parts of the name or of a label's value; all must match
//   db-*  web-1,web-3        globs and lists of names; one must match. `web-1 web-3` is a list, too, if both are hosts
//   role=db  rack=r*         labels; all must match, but of several with the same key only one
import { labelsOfHost, splitValues } from '../../../src/core/data/model/labels.ts';
import { compileGlob, isGlob } from '../../../src/core/data/model/names.ts';
import { promqlLabel } from '../../../src/core/data/prometheus/names.ts';
import { type Host, hostName } from './host.ts';

type Named = Pick<Host, 'hostId' | 'labels'> & Partial<Pick<Host, 'jobs'>>;
type Labels = readonly (readonly [key: string, value: string])[];

interface Candidate {
  /** Also without a port, which the names of exporters have. */
  readonly names: readonly string[];
  readonly labels: Labels;
}

export interface Found<Item> {
  readonly hosts: Item[];
  /** The names and globs of a list that match no host. */
  readonly unmatched: readonly string[];
}

function candidateOf(host: Named, more: ReadonlyMap<string, Labels>): Candidate {
  const name = hostName(host.hostId);
  const own = Object.entries(labelsOfHost(host)).flatMap(([key, text]) =>
    splitValues(text).map((value) => [key, value] as const),
  );
  return {
    names: [name, name.replace(/:\d+$/, '')].map((text) => text.toLowerCase()),
    labels: [...own, ...(more.get(name) ?? [])].map(([key, value]) => [key.toLowerCase(), value.toLowerCase()]),
  };
}

type Test = (host: Candidate) => boolean;

const hasPart =
  (word: string): Test =>
  ({ names, labels }) =>
    names.some((name) => name.includes(word)) || labels.some(([, value]) => value.includes(word));

function hasName(glob: string): Test {
  const matches = compileGlob(glob);
  return ({ names }) => names.some(matches);
}

/** @param moreLabels by the name of the host. */
export function searchHosts<Item extends Named>(
  hosts: readonly Item[],
  search: string,
  moreLabels: ReadonlyMap<string, Labels> = new Map(),
): Found<Item> {
  const text = search.trim().toLowerCase();
  if (text === '') return { hosts: [...hosts], unmatched: [] };
  const candidates = hosts.map((host) => candidateOf(host, moreLabels));
  const names = new Set(candidates.flatMap((host) => host.names));
  const required: Test[] = [];
  const listed: string[] = [];
  const valuesByKey = new Map<string, string[]>();
  for (const word of text.replace(/\s*,\s*/g, ',').split(/\s+/)) {
    // In `role=db,web`, both are values.
    let key: string | undefined;
    for (const item of word.split(',').filter(Boolean)) {
      const label = names.has(item) ? null : /^([^=]+)=(.*)$/.exec(item);
      key = label?.[1] ?? key;
      if (key !== undefined) valuesByKey.set(key, [...(valuesByKey.get(key) ?? []), label?.[2] ?? item]);
      else if (word.includes(',') || isGlob(item) || names.has(item)) listed.push(item);
      else required.push(hasPart(item));
    }
  }
  for (const [key, globs] of valuesByKey) {
    const tests = globs.map((glob) => compileGlob(glob.replace(/^"(.*)"$/, '$1')));
    const spelt = promqlLabel(key);
    required.push(({ labels }) =>
      labels.some(([name, value]) => promqlLabel(name) === spelt && tests.some((test) => test(value))),
    );
  }
  // A single name may be the beginning of another one that the user is typing.
  const isList = listed.length > 1 || text.includes(',');
  const choices = listed.map((item) => (isGlob(item) || (isList && names.has(item)) ? hasName(item) : hasPart(item)));
  if (choices.length > 0) required.push((host) => choices.some((test) => test(host)));
  // A name or a label may have spaces and commas, if it is the whole search.
  const isWhole: Test = (host) => host.names.includes(text) || host.labels.some((label) => label.join('=') === text);
  return {
    hosts: hosts.filter((_, at) => {
      const host = candidates[at] as Candidate;
      return isWhole(host) || required.every((test) => test(host));
    }),
    unmatched:
      isList && !candidates.some(isWhole) ? listed.filter((_, at) => !candidates.some(choices[at] as Test)) : [],
  };
}
