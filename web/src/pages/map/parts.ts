// Turns the last answers of `GET /api/v1/cluster/map` into what the map shows.
import { type Answer, freshValue } from '../../answers/answer.ts';
import { roleOf } from '../../break-it/story.ts';
import type { Json } from '../../parts/api.ts';
import { bytes, count, shortDuration, whenText, timeOfDay } from '../../parts/format.ts';
import { rateOf, total } from './rates.ts';

export type Reading = Json<'SystemMap'>;
type Figures = Json<'BrokerFigures'>;

export interface Part {
  readonly name: string;
  readonly state: string;
  readonly tone: 'ok' | 'warn' | 'lead' | 'stand' | 'plain' | 'unknown' | 'absent';
  readonly line: string;
  readonly figures: Readonly<Record<string, string | number>>;
}

const HOUR_MS = 3_600_000;

export const timeText = (ms: number): string => (Date.now() - ms > HOUR_MS ? whenText(ms) : timeOfDay(ms));

export function unknownPart(name: string, sinceMs: number | null): Part {
  return {
    name,
    state: 'unknown',
    tone: 'unknown',
    line: sinceMs ? `since ${timeText(sinceMs)}` : 'no answer yet',
    figures: {},
  };
}

export function flowsOf(readings: readonly Reading[], id: string) {
  const own = readings.map(({ brokers }) => brokers.find((broker) => broker.id === id)?.report);
  const rate = (read: (figures: Figures) => number | undefined) =>
    rateOf(own.map((report) => [report?.atMs ?? 0, report ? read(report.figures) : undefined]));
  return {
    taken: rate(({ ackedRows }) => ackedRows),
    stored: rate(({ rowsApplied }) => rowsApplied),
    copied: rate(({ redis }) => redis?.rowsWritten),
    computed: rate(({ compute }) => compute.done),
  };
}

export function rolePill(state: string): Pick<Part, 'state' | 'tone'> {
  if (state === 'unknown') return { state, tone: state };
  const role = roleOf(state);
  if (role === 'leader') return { state: role, tone: 'lead' };
  if (role === 'preCandidate') return { state: 'pre-candidate', tone: 'stand' };
  return { state, tone: role === 'candidate' ? 'stand' : 'plain' };
}

const shardsLedBy = ({ figures, state }: Json<'BrokerReport'>): number =>
  Math.max(0, figures.groupsLed - Number(roleOf(state) === 'leader'));

export function brokerPart({ id, report, answeredAtMs }: Json<'MapBroker'>): Part {
  if (report === null) return unknownPart(id, answeredAtMs);
  const { figures, health, state } = report;
  const isShort = report.memory === 'short';
  return {
    name: id,
    ...rolePill(state),
    ...((!health.ready || isShort) && { tone: 'warn' }),
    line: !health.ready
      ? 'not ready'
      : isShort
        ? 'refuses long queries'
        : `leads ${count(shardsLedBy(report), 'shard')}`,
    figures: {
      Term: report.term,
      Sessions: figures.sessions,
      Subscriptions: figures.subscriptions,
      'Rows in memory': bytes(figures.windowBytes),
      ...(!health.ready && { 'Not ready': health.reasons.join('; ') }),
    },
  };
}

/** The parts of which only brokers know. They are unknown while no broker answers. @param shards their number; 0 if it is not known. */
export function sharedParts({ brokers }: Reading, list: Answer<Json<'HostList'>>, shards: number) {
  const hosts = freshValue(list);
  const reports = brokers.flatMap(({ report }) => report ?? []);
  const sinceMs = Math.max(0, ...brokers.map(({ answeredAtMs }) => answeredAtMs ?? 0));
  const known = (part: Part): Part => (reports.length === 0 ? unknownPart(part.name, sinceMs) : part);
  const sum = (read: (figures: Figures) => number) => total(reports.map(({ figures }) => read(figures))) ?? 0;
  const machines = hosts?.hosts.filter(({ kind, state }) => kind === 'host' && state !== 'retired') ?? [];
  const online = machines.filter(({ state }) => state === 'online').length;
  const running = sum(({ compute }) => compute.running);
  const threads = sum(({ compute }) => compute.threads);
  const natives = reports.flatMap(({ figures }) => figures.compute.isNative ?? []);
  const languages = [...new Set(natives.map((isNative) => (isNative ? 'C++' : 'TypeScript')))].join(' and ');
  return {
    agents: known({
      name: 'Agents',
      state: hosts ? `${online} online` : 'unknown',
      tone: !hosts ? 'unknown' : online < machines.length ? 'warn' : online > 0 ? 'ok' : 'plain',
      line: hosts ? `of ${count(machines.length, 'host')}` : 'no complete list of hosts',
      figures: {
        'Sessions, with the brokers’ own': sum(({ sessions }) => sessions),
        'Waiting for their turn': sum(({ sessionsWaiting }) => sessionsWaiting),
      },
    }),
    redis: known(
      redisPart(
        reports.filter(({ health }) => health.storage.kind === 'redis'),
        shards,
      ),
    ),
    pool: known({
      name: 'Top-K pool',
      state: running > 0 ? 'working' : threads > 0 ? 'ready' : 'asleep',
      tone: threads > 0 ? 'ok' : 'plain',
      line: `${languages && `${languages} · `}${threads === 0 ? 'click to rank the hosts' : count(threads, 'thread')}`,
      figures: {
        Threads: threads,
        'Jobs running': running,
        Done: sum(({ compute }) => compute.done),
        Failed: sum(({ compute }) => compute.failed),
        Refused: sum(({ compute }) => compute.refused),
      },
    }),
  };
}

/** Only the leader of a shard knows its lag. So the lag is unknown unless the leaders of all shards have told theirs. */
function lagText(reports: readonly Json<'BrokerReport'>[], shards: number): string {
  const lags = reports.map(({ figures }) => figures.redis?.lagMs ?? Number.NaN);
  const isCovered = shards > 0 && reports.reduce((sum, report) => sum + shardsLedBy(report), 0) >= shards;
  return isCovered && !lags.some(Number.isNaN) ? `${shortDuration(Math.max(...lags))} behind` : 'lag unknown';
}

function redisPart(reports: readonly Json<'BrokerReport'>[], shards: number): Part {
  const name = 'Redis';
  const storage = (reports.find(({ health }) => health.storage.state !== 'ready') ?? reports[0])?.health.storage;
  if (storage === undefined) return { name, state: 'not used', tone: 'absent', line: '', figures: {} };
  const figures = { Address: storage.url ?? '', ...(storage.reason !== '' && { Problem: storage.reason }) };
  const losses = reports.flatMap(({ redisLostAtMs }) => redisLostAtMs ?? []);
  const line = lagText(reports, shards);
  if (losses.length === reports.length) return { name, state: 'no answer', tone: 'unknown', line, figures };
  return { name, state: storage.state, tone: storage.state === 'ready' ? 'ok' : 'warn', line, figures };
}

export function dashboardParts({ brokers, dashboard }: Reading): Record<'dashboard' | 'subscribers', Part> {
  const { browsers, subscriptions, streams, liveQueries } = dashboard;
  const isServing = brokers.some(({ report }) => report?.health.ready);
  return {
    dashboard: {
      name: 'Dashboard',
      state: isServing ? 'serving' : 'waiting',
      tone: isServing ? 'ok' : 'warn',
      line: isServing ? count(streams + liveQueries, 'stream') : 'no broker is ready',
      figures: { 'Shared streams of rows': streams, 'Shared live queries': liveQueries },
    },
    subscribers: {
      name: 'Subscribers',
      state: `${browsers} connected`,
      tone: browsers > 0 && isServing ? 'ok' : 'plain',
      line: count(subscriptions, 'subscription'),
      figures: { 'Browsers and programs': browsers, Subscriptions: subscriptions },
    },
  };
}
