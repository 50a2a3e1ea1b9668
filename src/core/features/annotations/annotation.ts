// An annotation is a line of text about some hosts at one time, such as a deploy. Their charts show it (docs/dashboards.md).
import { checkFields, listOf, textOf } from '../../base/fields.ts';
import type { ServedKind } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import { hash32 } from '../../base/hash.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { isGlob, matchNames, splitSelectors } from '../../data/model/names.ts';
import { matchHostNames, namesOfHost } from '../../data/model/own-hosts.ts';
import { parseDate } from '../../base/text/units.ts';
import { isLongerThan } from '../../base/text/unicode.ts';

export interface Annotation {
  readonly atMs: Millis;
  readonly text: string;
  /** Names and globs. Empty: all hosts. */
  readonly hosts: readonly string[];
}

export const annotationKind: ServedKind<Annotation, '/api/v1/annotations'> = {
  name: 'annotation',
  plural: 'annotations',
  path: '/api/v1/annotations',
  key: 'id',
  read: (_, stored) => parseAnnotation(stored, null),
  quota: { size: limits.annotations.stored, evicts: true },
  audit: { deleted: (id, annotation) => `deleted the annotation ${id} ${JSON.stringify(annotation?.text ?? '')}` },
};

const FIELDS = ['text', 'hosts', 'atMs'];
/** An earlier time is in seconds, or a mistake of another kind. */
const EARLIEST_MS: Millis = Date.UTC(1980, 0);

/**
 * @param now the current time; null to read a stored annotation.
 * @throws VedetteError INVALID_ARGUMENT naming the field.
 */
export function parseAnnotation(written: unknown, now: Millis | null): Annotation {
  const json = checkFields(written, FIELDS, 'new annotation');
  const annotation = {
    atMs: timeOf(json['atMs'] ?? now),
    text: textOf(json, 'text').replaceAll('\r\n', '\n').trim(),
    hosts: [...new Set(listOf(json, 'hosts').flatMap(splitSelectors))],
  };
  if (now !== null) checkNew(annotation, now);
  return annotation;
}

function timeOf(value: unknown): Millis {
  const isText = typeof value === 'string';
  const time =
    isText && /^\d+$/.test(value) ? Number(value) : isText && /^\d{4}-/.test(value) ? parseDate(value) : value;
  if (typeof time === 'number' && Number.isFinite(time)) return Math.round(time);
  throw invalidArgument('atMs', `atMs is ${JSON.stringify(value)}; it must be milliseconds since 1970`);
}

function checkNew({ atMs, text, hosts }: Annotation, now: Millis): void {
  const { textLengthMax, hostsLengthMax, aheadMaxMs } = limits.annotations;
  if (text === '') throw invalidArgument('text', 'text is missing; say what happened, such as "deployed 1.4.2"');
  if (isLongerThan(text, textLengthMax))
    throw invalidArgument('text', `text has ${Array.from(text).length} characters; the limit is ${textLengthMax}`);
  const { length } = JSON.stringify(hosts);
  if (length > hostsLengthMax)
    throw invalidArgument(
      'hosts',
      `hosts has ${length} characters; the limit is ${hostsLengthMax}. Use a glob, such as web-*`,
    );
  const isRight = (time: Millis) => time >= EARLIEST_MS && time <= now + aheadMaxMs;
  if (isRight(atMs)) return;
  const hint = isRight(atMs * 1000) ? `. It looks like seconds; use ${atMs * 1000}` : '';
  throw invalidArgument(
    'atMs',
    `atMs is ${atMs}; it must be milliseconds since 1970, from 1980 until a year from now${hint}`,
  );
}

export const idStartOf = (atMs: Millis): string => Math.round(atMs).toString(36).padStart(9, '0');

/**
 * Ids sort by time, which decides what is deleted at the limit (control/documents.ts). They depend only on the content, so a script may
 * repeat a request that has `atMs`.
 */
export const idOf = ({ atMs, text, hosts }: Annotation): string =>
  `${idStartOf(atMs)}-${hash32(JSON.stringify([text, hosts])).toString(36)}`;

/** The names by which an annotation can refer to a host. A deploy script knows `web-1`, but not the port in an exporter's name. */
export const namesFor = (host: string): string[] => [
  ...new Set(namesOfHost(host).flatMap((name) => [name, name.replace(/:\d+$/, '')])),
];

/** Returns a function that tells whether an annotation is about one of these hosts. Both sides may have globs; one must match the other's text. */
export function isAbout(wanted: readonly string[]): (annotation: Annotation) => boolean {
  const [isWanted, names] = [matchNames(wanted), wanted.flatMap(namesFor)];
  return ({ hosts }) => hosts.length === 0 || hosts.flatMap(namesFor).some(isWanted) || names.some(matchNames(hosts));
}

/** Returns a name or glob of the annotation that reaches beyond the hosts of an agent's token; undefined if there is none. */
export function hostBeyond(allowed: readonly string[], { hosts }: Annotation): string | undefined {
  if (allowed.length === 0) return undefined;
  // The `?` of a token would match the `*` of a glob.
  const covers = (pattern: string, host: string) =>
    pattern === host || (!(isGlob(host) && pattern.includes('?')) && matchHostNames([pattern])(host));
  return (hosts.length === 0 ? ['*'] : hosts).find((host) => !allowed.some((pattern) => covers(pattern, host)));
}
