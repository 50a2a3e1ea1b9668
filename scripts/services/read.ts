// Reads and checks the files in services/, for the build, the reference and the test of the examples.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isNode, LineCounter, parseDocument } from 'yaml';
import { z } from 'zod';
import { didYouMean } from '../../src/core/base/text/did-you-mean.ts';
import { VedetteError } from '../../src/core/base/errors.ts';
import { parsePromql } from '../../src/core/data/promql/parse.ts';
import type { ServiceChart } from '../../src/core/host/services/tables.ts';
import { chartQuery, withPieces } from './queries.ts';
import { ruleNames, ruleOf, type ServiceRule, withImpliedRules } from './rules.ts';
import { NAME, type ServiceFile, serviceFile, type WrittenChart } from './schema.ts';

export interface Service extends Omit<ServiceFile, 'rules' | 'charts'> {
  readonly rules: readonly ServiceRule[];
  readonly charts: readonly ServiceChart[];
}

type Keys = readonly PropertyKey[];
type Complain = (keys: Keys, message: string) => void;

function chartOf(file: ServiceFile, title: string, { unit, lines, onAxis, rules }: WrittenChart): ServiceChart {
  const queries = Object.entries(lines).map(([name, query]) => [name, chartQuery(withPieces(query, file.define))]);
  return {
    title,
    unit: unit === 'share' ? '1' : unit,
    lines: Object.fromEntries(queries),
    onAxis: ruleNames(file, onAxis, 'onAxis'),
    rules: ruleNames(file, rules, 'rules'),
  };
}

function complete(written: ServiceFile, complain: Complain): Service[] {
  function attempt<Part>(keys: Keys, make: () => Part): Part[] {
    try {
      return [make()];
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      complain(keys, error.message);
      return [];
    }
  }
  for (const key of ['counters', 'gauges', 'clocks'] as const)
    for (const pattern of written[key]) attempt([key], () => parsePromql(`{__name__=~${JSON.stringify(pattern)}}`));
  return attempt(['rules'], () => withImpliedRules(written)).map((file) => ({
    ...file,
    rules: Object.entries(file.rules).flatMap(([key, rule]) => attempt(['rules', key], () => ruleOf(file, key, rule))),
    charts: Object.entries(file.charts).flatMap(([title, chart]) =>
      attempt(['charts', title], () => chartOf(file, title, chart)),
    ),
  }));
}

const wordsFor: z.core.$ZodErrorMap = (issue) => {
  if (issue.code === 'invalid_key') return 'this name is not allowed';
  if (issue.code !== 'unrecognized_keys') return issue.input === undefined ? 'it is missing' : undefined;
  const known = issue.inst instanceof z.ZodObject ? Object.keys(issue.inst.shape) : [];
  return issue.keys.map((key) => `${key} is unknown${didYouMean(key, known)}`).join(' ');
};

/** Each problem names its file, line and key. The services are whole only if there is none. */
export function parseService(path: string, text: string): { services: Service[]; problems: string[] } {
  const name = basename(path, '.yaml');
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter, prettyErrors: false });
  const placeOf = (offset = 0): string => `${path}:${lineCounter.linePos(offset).line}`;
  const problems = document.errors.map(({ pos, message }) => `${placeOf(pos[0])}: ${message}`);
  if (!NAME.test(name)) problems.push(`${path}: its name must have small letters, digits or dashes, and end in .yaml`);
  if (problems.length > 0) return { services: [], problems };

  const complain: Complain = (keys, message) => {
    const node = keys.map((_, at) => document.getIn(keys.slice(0, at + 1), true)).findLast(isNode);
    const value = document.getIn(keys);
    const what = keys.join('.') + (value === undefined || isNode(value) ? '' : ` is ${JSON.stringify(value)}`);
    problems.push([placeOf(node?.range?.[0]), what, message].filter(Boolean).join(': '));
  };
  const { data, error } = serviceFile.safeParse(document.toJS(), { error: wordsFor });
  for (const issue of error?.issues ?? []) complain(issue.path, issue.message);
  return { services: data === undefined ? [] : complete({ ...data, name }, complain), problems };
}

/** @throws VedetteError with a line for each problem. */
export function readServices(): Service[] {
  // Editors leave such files.
  const names = readdirSync('services').filter((name) => !/^[.#]|~$/.test(name));
  const paths = names.sort().map((name) => join('services', name));
  const files = paths.map((path) => parseService(path, readFileSync(path, 'utf8')));
  const services = files.flatMap((file) => file.services);
  const problems = files.flatMap((file) => file.problems);
  for (const { name, up } of services) {
    const first = services.find((other) => other.up === up)?.name;
    if (first !== name) problems.push(`services/${name}.yaml: up is ${up}, as in ${first}.yaml; each needs its own`);
  }
  if (problems.length > 0) throw new VedetteError('INVALID_ARGUMENT', problems.join('\n'));
  return services;
}
