// GET /api/v1/logs (docs/logs.md).
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { SEARCHED } from '../../../core/features/control/audit-log.ts';
import { cached } from '../../../core/base/cached.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { DEBUG, ERR, PRIORITIES, WARNING } from '../../../core/host/log-search/priorities.ts';
import { parseNames } from '../../../core/host/log-search/scope.ts';
import { countText, parseCount } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { localCaller } from '../../base/api/caller.ts';
import type { Route } from '../../base/api/http-route.ts';
import { timeOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { Found, Problem, Search, SearchLogs } from './log-search.ts';

export interface LogRoutePorts {
  readonly search: SearchLogs;
  /** Writes to the audit log. A search runs only after that. */
  readonly record: (who: string, what: string) => Promise<void>;
  readonly clock: Clock;
}

const { rangeMs, lines: LINES, linesMax, textLengthMax, missingMax, auditedMs } = limits.logSearch;
const OTHER_NAMES: ReadonlyMap<string, number> = new Map([
  ['error', ERR],
  ['warn', WARNING],
]);
const TIME_MAX: Millis = Date.UTC(9999, 0);
const FIRST = 'start';
const NAMED_MAX = 5;
const LIST_LENGTH_MAX = 80;
const REMEMBERED_MAX = 1_000;

function parsePriority(text: string): number {
  if (text === '') return DEBUG;
  const name = text.toLowerCase();
  const priority = OTHER_NAMES.get(name) ?? PRIORITIES.findIndex((one, at) => name === one || name === String(at));
  if (priority >= 0) return priority;
  throw invalidArgument(
    'priority',
    `priority is ${JSON.stringify(text)}; it must be 0 to 7, or one of ${PRIORITIES.join(', ')}`,
  );
}

/** `next` has the time up to which each host has been searched. Hosts' clocks differ, so one time for all would lose or repeat lines. */
const nextOf = (seen: ReadonlyMap<string, Millis>): string =>
  Array.from(seen, ([host, ms]) => `${ms}:${host}`).join() || FIRST;

function parseFollow(text: string): Map<string, Millis> {
  const entries = text === '' || text === FIRST ? [] : text.split(',');
  return new Map(
    entries.map((entry) => {
      const [, ms, host] = /^(\d{1,15}):(.+)$/.exec(entry) ?? [];
      if (host === undefined)
        throw invalidArgument('follow', `follow must be "${FIRST}", or "next" of the last answer`);
      return [host, Number(ms)];
    }),
  );
}

/** @throws VedetteError INVALID_ARGUMENT */
function parseSearch(query: URLSearchParams, now: Millis): Search {
  const names = (field: string) => parseNames(query.getAll(field).join(), field);
  const time = (field: string) => {
    const ms = timeOf(query, field, now);
    return ms === null ? null : Math.min(Math.max(ms, 1), TIME_MAX);
  };
  const text = query.get('text') ?? '';
  if (text.length > textLengthMax)
    throw invalidArgument('text', `text has ${text.length} characters; the limit is ${textLengthMax}`);
  const follow = query.get('follow') ?? '';
  const toMs = time('to');
  const fromMs = time('from') ?? Math.max(0, (toMs ?? now) - rangeMs);
  if (toMs !== null && follow !== '') throw invalidArgument('to', 'following has no end: leave out to, or follow');
  if (toMs !== null && toMs < fromMs) throw invalidArgument('to', `to (${toMs}) must not be before from (${fromMs})`);
  const question = {
    fromMs,
    toMs: toMs ?? 0,
    units: names('unit'),
    containers: names('container'),
    text,
    priority: parsePriority(query.get('priority') ?? ''),
    limit: parseCount(query.get('limit') || String(LINES), 'limit', 1, linesMax),
    follows: follow !== '',
  };
  return { hosts: names('host'), question, seen: parseFollow(follow) };
}

/** An entry of the audit log is short, and must have room for the text. */
function shortList(names: readonly string[]): string {
  const all = names.join();
  return all.length <= LIST_LENGTH_MAX ? all : `${all.slice(0, LIST_LENGTH_MAX)}… (${countText(names.length, 'name')})`;
}

/** Following repeats a search every few seconds. So one that a recent entry includes is not written again. */
function createAudit({ record, clock }: LogRoutePorts): (who: string, search: Search) => Promise<void> {
  const recent = new BoundedMap<
    string,
    { readonly at: Millis; readonly fromMs: Millis; readonly written: Promise<void> }
  >(REMEMBERED_MAX);
  const timeText = (ms: Millis) => new Date(ms).toISOString().replace(/\.\d+/, '');
  return (who, { hosts, question: { fromMs, toMs, units, containers, text, priority } }) => {
    const filters = [
      `on ${shortList(hosts) || 'all hosts'}`,
      units?.length ? `unit ${shortList(units)}` : '',
      containers?.length ? `container ${shortList(containers)}` : '',
      priority === DEBUG ? '' : `priority ${PRIORITIES[priority ?? 0]}`,
      text ? `text ${JSON.stringify(text)}` : '',
    ].filter(Boolean);
    const at = clock.monotonic();
    for (const [old, entry] of recent) if (at - entry.at > auditedMs) recent.delete(old);
    const key = JSON.stringify([who, toMs, hosts, units, containers, priority, text]);
    const earlier = recent.get(key);
    if (earlier !== undefined && earlier.fromMs <= fromMs) return earlier.written;
    const range = `from ${timeText(fromMs)}${toMs ? ` to ${timeText(toMs)}` : ''}`;
    const written = record(who, `${SEARCHED}${range} ${filters.join(', ')}`);
    recent.set(key, { at, fromMs, written });
    written.catch(() => recent.delete(key));
    return written;
  };
}

/** One sentence for each reason. */
function sentences(problems: readonly Problem[], what: string): string[] {
  const byReason = new Map<string, string[]>();
  for (const { host, reason } of problems) cached(byReason, reason, () => []).push(host);
  return Array.from(byReason, ([reason, hosts]) => {
    const more = hosts.length > NAMED_MAX ? ` and ${countText(hosts.length - NAMED_MAX, 'more host')}` : '';
    return `${what} ${hosts.slice(0, NAMED_MAX).join(', ')}${more} (${reason})`;
  });
}

function answerOf(found: Found, follows: boolean): Json<'LogLines'> {
  const byHost = (one: Problem, other: Problem) => (one.host < other.host ? -1 : 1);
  const missing = found.missing.toSorted(byHost);
  const partial = found.partial.toSorted(byHost);
  const warnings = [
    ...sentences(missing, 'no answer from'),
    ...sentences(partial, 'lines may be missing from'),
    ...(found.unlisted === '' ? [] : [`the list of hosts is incomplete (${found.unlisted})`]),
  ];
  const reasons = [...(found.hasMore ? ['earlier lines are left out'] : []), ...warnings];
  const named = missing.slice(0, missingMax);
  return {
    lines: found.lines.map(({ atMs, host, unit, container, priority, text }) => {
      return { atMs, host, unit, container, priority, text };
    }),
    complete: reasons.length === 0,
    ...(reasons.length > 0 && { incompleteReason: reasons.join('; ') }),
    hasMore: found.hasMore,
    missingHosts: named.map(({ host }) => host),
    problems: [...named, ...partial],
    warnings,
    ...(follows && { next: nextOf(found.seen) }),
  };
}

export function logRoutes(ports: LogRoutePorts): Route[] {
  const audit = createAudit(ports);
  return [
    route('GET /api/v1/logs', async ({ query, caller = localCaller, signal }) => {
      const search = parseSearch(query, ports.clock.now());
      await audit(caller.name, search);
      return answerOf(await ports.search(search, signal), search.question.follows === true);
    }),
  ];
}
