// Decides whether a rule has seen enough to end an alert, or to fire one. A gap in the samples looks like a recovery: a series is missing,
// or a rate or a sum falls. So this looks at the sources whose series the rule read when it last saw the problem. Each must be one of these:
//
//   heard      its series cover the range of the rule
//   changed    it has reported throughout that range, but without these series
//   gone       it was removed, deleted or replaced
//   stopped    it has no `up`, has sent stale markers or just one report, and has not returned for some time
//
// Invariants
//   1. No alert ends while one of its sources is silent, or its `up` is 0.
//   2. A source that keeps having gaps puts off the end only for a limited time.
//   3. The answers follow from stored samples, so a new leader gives the same ones. If these are gone, it asks the list of hosts.
//   4. A new agent has not yet found all problems that last. Only a value that it measures at once ends an earlier alert.
import type { Alert } from '../../../core/alerts/alert-log.ts';
import {
  type Coverage,
  coverageOf,
  type Demand,
  overdueOf,
  presenceOf,
  type Track,
  unheardMs,
  unwitnessedMs,
  witnessOf,
} from '../../../core/alerts/judge/coverage.ts';
import { callsTime, exactValue, exprOf, firesOnMissingRows } from '../../../core/alerts/rules/parsed-query.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { inputsOf, lagOf, recordersAmong, type RuleInput } from '../../../core/alerts/rules/rule-inputs.ts';
import { cached, remembered } from '../../../core/base/cached.ts';
import { groupBy } from '../../../core/base/collections.ts';
import { describeError, hasCode, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostIdFrom, instanceName } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { LOOKBACK_MS } from '../../../core/data/promql/evaluate.ts';
import { labelKey, type Labels } from '../../../core/data/promql/samples.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { AlertContext } from '../context.ts';
import { needsWatching, newAgentsOf } from './new-agents.ts';
import { createSourceStates, guessSources, type SourceStates } from '../read/source-states.ts';
import { type Grouped, type Scope, type Source, type SourcePorts, sourcesOf, tracksOf } from '../read/source-tracks.ts';

/** What has been found out about the sources of one alert. It is replaced whenever the rule sees the problem. */
export interface SourceSearch {
  /** The time of the last query that showed the problem; null if that was under another leader. */
  readonly seenMs: Millis | null;
  /** For each input of this rule, the sources that are not gone. */
  known: { readonly rule: Rule; readonly sources: (Source[] | undefined)[] } | null;
  /** The time for which all sources have reported, and the monotonic time of the last look at them. */
  waitedMs: Millis;
  askedAt: Millis | null;
  /** The metrics of which the alert's series were missing at that look. */
  lost: Set<string>;
  /** The reason why that look has not confirmed the claim. */
  reason: string;
}

type Subject = Pick<Alert, 'host' | 'labels' | 'beganMs' | 'firedMs'>;

/** The claim that a pending alert may fire, or that another one may take a step toward its end. */
export interface Claim {
  readonly alert: Subject;
  readonly search: SourceSearch;
  readonly overMs: Millis;
  /** The time for which the value must have lasted. */
  readonly forMs: Millis;
  readonly isGone: boolean;
}

export interface Evidence {
  /** False if the rule reads no samples. */
  appliesTo(rule: Rule): boolean;
  /** Yields the claims that hold. Those of pending alerts come first, so that no error keeps them from firing. @throws VedetteError */
  confirm(rule: Rule, claims: readonly Claim[]): AsyncIterable<readonly Claim[]>;
}

export type EvidencePorts = SourcePorts & Pick<AlertContext, 'recordingRules' | 'warn'>;

/** Claims whose alerts are tied to an input by the same labels. */
interface Batch extends Grouped {
  readonly input: RuleInput;
  readonly claims: Claim[];
  /** The place of the input in its rule. */
  readonly place: number;
}

const { rowsLateMs } = limits.alerts;
const { perRange, stepMinMs, valuesMax, coarseSteps, instancesMax } = limits.alerts.evidence;
const { rangesMax, lookupsMax, eagerMs, pendingMaxMs, rhythmMs } = limits.alerts.evidence;
const NEVER = Number.POSITIVE_INFINITY;

export const newSearch = (seenMs: Millis | null): SourceSearch => ({
  seenMs,
  known: null,
  waitedMs: 0,
  askedAt: null,
  lost: new Set(),
  reason: 'its samples cannot all be read',
});

/** The labels of an alert for a whole host are those of just one of its series. */
function labelsOf(rule: Rule, { host, labels }: Subject): Labels {
  const instance = host === '' ? {} : { instance: instanceName(host) };
  if (rule.each === 'host' && host !== '') return instance;
  const isOfSource = ([name]: [string, string]) => rule.promql !== '' || name === 'job' || name === 'port';
  return { ...Object.fromEntries(Object.entries(labels).filter(isOfSource)), ...instance };
}

function batchesOf(rule: Rule, inputs: readonly RuleInput[], claims: readonly Claim[]): Batch[] {
  const batches = new Map<string, Batch>();
  for (const claim of claims) {
    const names = Object.keys(labelsOf(rule, claim.alert)).sort();
    for (const [place, input] of inputs.entries()) {
      const by = names.filter((name) => name !== '__name__' && input.isTied(name));
      cached(batches, `${place} ${by.join()}`, () => ({ rule, input, by, place, claims: [] })).claims.push(claim);
    }
  }
  // Each query names its instances, so it reads only their series.
  return [...batches.values()].flatMap((batch) => {
    const size = batch.by.includes('instance') ? instancesMax : batch.claims.length;
    const part = (_: unknown, at: number) => ({ ...batch, claims: batch.claims.slice(at * size, (at + 1) * size) });
    return Array.from({ length: Math.ceil(batch.claims.length / size) }, part);
  });
}

const instancesOf = ({ by, claims }: Batch): string[] | null =>
  by.includes('instance') ? [...new Set(claims.map(({ alert }) => instanceName(alert.host)))] : null;

/** Returns a function that gives the items that belong to an alert. */
function tieTo<T>({ rule, by }: Grouped, items: readonly T[], labelsOfItem: (item: T) => Labels) {
  const keyOf = (labels: Labels) => JSON.stringify(by.map((name) => labels[name] ?? ''));
  const byKey = groupBy(items, (item) => keyOf(labelsOfItem(item)));
  return (alert: Subject): T[] => byKey.get(keyOf(labelsOf(rule, alert))) ?? [];
}

/** Finds the sources of the claims that have none yet. Those of further times are left to the next evaluations. */
async function findSources(ports: EvidencePorts, batch: Batch): Promise<void> {
  const { rule, input, place } = batch;
  const byTime = new Map<Millis, Claim[]>();
  for (const claim of batch.claims) {
    const { search, alert } = claim;
    if (search.known?.rule !== rule) search.known = { rule, sources: [] };
    if (search.known.sources[place] === undefined) cached(byTime, search.seenMs ?? alert.firedMs, () => []).push(claim);
  }
  for (const [seenMs, claims] of [...byTime].slice(0, lookupsMax)) {
    const scope = {
      instances: instancesOf({ ...batch, claims }),
      endMs: Math.floor(seenMs - input.offsetMs),
      stepMs: 0,
      spanMs: input.rangeMs + input.lookbackMs + input.staleMs + rowsLateMs,
    };
    const { sources, complete } = await sourcesOf(ports, batch, scope);
    const found = tieTo(batch, sources, ({ labels }) => labels);
    // A shard comes back, but the history of the time at which an alert fired may be lost for good.
    const isFinal = ({ seenMs: ms }: SourceSearch) => complete || (ms === null && ports.list.isComplete());
    for (const { search, alert } of claims) {
      if (search.known === null || !isFinal(search)) continue;
      const own = found(alert);
      const mayBeLost = own.length === 0 && search.seenMs === null && batch.by.includes('instance');
      search.known.sources[place] = mayBeLost ? guessSources(ports.list, alert) : own;
    }
  }
}

const metricOf = ({ matchers }: RuleInput): string => exactValue(matchers ?? [], '__name__') ?? 'its metric';

const reasonOf = (input: RuleInput, { instance = 'its source' }: Labels, coverage: Coverage): string =>
  `${instance} ${coverage === 'silent' ? 'does not report' : 'has had a gap in'} ${metricOf(input)}`;

/** The time for which an alert waits, at most, for a source with this coverage. */
const patienceFor = (coverage: Coverage, { rangeMs }: Demand): Millis =>
  ({ full: 0, filling: rangesMax * rangeMs + LOOKBACK_MS, silent: NEVER })[coverage];

/** For a source whose series do not cover the range. Null if it is gone. */
async function patienceWithout(
  { recordingRules: { runs } }: EvidencePorts,
  states: SourceStates,
  input: RuleInput,
  source: Source,
  demand: Demand,
  own: Track | undefined,
): Promise<Millis | null> {
  const { recordedBy } = input;
  // The inputs of the recording rules tell whether their sources report. These rules must then run once more.
  if (recordedBy.some(({ name }) => runs.get(name)?.error !== '')) return NEVER;
  if (recordedBy.length > 0) return demand.rangeMs + Math.max(...recordedBy.map(lagOf));
  // Nothing tells whether the sender of such a series is still there.
  if (source.labels['instance'] === undefined) return demand.rangeMs + LOOKBACK_MS;
  const witnesses = await states.witnessesOf(source.labels);
  if (witnesses === 'gone') return null;
  const lastMs = own?.times.at(-1) ?? -NEVER;
  // If the last report had the series, it is not gone.
  const wasInLast = witnesses.every(({ times }) => (times.at(-1) ?? 0) - lastMs < rowsLateMs);
  const ms = wasInLast ? NEVER : Math.max(...witnesses.map((track) => patienceFor(witnessOf(track, demand), demand)));
  return ms === NEVER ? states.stoppedAfterMs(source, own, input) : ms;
}

/** Raises the patience of each claim to what this input needs. */
async function judge(
  ports: EvidencePorts,
  batch: Batch,
  patience: Map<Claim, Millis>,
  isCoarse: boolean,
): Promise<void> {
  const { input, place, claims } = batch;
  const { offsetMs } = input;
  const nowMs = Math.floor(ports.clock.now() - offsetMs);
  await findSources(ports, batch);
  const all = claims.flatMap(({ search }) => search.known?.sources[place] ?? []);
  const rangeMs = input.rangeMs + claims.reduce((ms, { forMs }) => Math.max(ms, forMs), 0);
  const states = createSourceStates(ports, all, (instances, leadMs) => {
    const spanMs = rangeMs + leadMs;
    const steps = isCoarse ? coarseSteps : Math.max(coarseSteps, valuesMax / Math.max(instancesMax / 2, all.length));
    const wantedMs = input.needsAllSamples ? rangeMs / perRange : limits.alerts.everyMs;
    return { instances, endMs: nowMs, spanMs, stepMs: Math.ceil(Math.max(stepMinMs, wantedMs, spanMs / steps)) };
  });
  const tracks = await tracksOf(ports, batch, { ...states.scope, instances: instancesOf(batch) });
  const tracksOfAlert = tieTo(batch, tracks, ({ labels }) => labels);
  for (const claim of claims) {
    const { alert, search, overMs, forMs } = claim;
    const own = new Map(tracksOfAlert(alert).map((track): [string, Track] => [labelKey(track.labels), track]));
    const known = search.known?.sources[place];
    const sources = new Map(known?.map((source) => [labelKey(source.labels), source]));
    const isGuessOver = own.size > 0 && known?.[0]?.isGuessed === true;
    if (isGuessOver) sources.clear();
    // A new leader knows only the sources with which the alert fired.
    if (isGuessOver || (search.seenMs === null && search.askedAt === null))
      for (const [key, { labels }] of own) cached(sources, key, () => ({ labels, intervalMaxMs: NEVER }));
    let most = known === undefined ? NEVER : 0;
    let isHeard = false;
    for (const [key, source] of sources) {
      const demand: Demand = {
        nowMs,
        rangeMs: input.rangeMs + forMs,
        beganMs: alert.beganMs - offsetMs,
        overMs: overMs - offsetMs,
        intervalMs: states.intervalOf(source),
        overdueMs: source.overdueMs,
      };
      const track = own.get(key);
      if (track !== undefined) source.overdueMs ??= overdueOf(track, demand);
      const coverage =
        track === undefined ? 'silent' : (input.needsAllSamples ? coverageOf : presenceOf)(track, demand);
      isHeard ||= coverage !== 'silent';
      const needed = coverage === 'full' ? 0 : await patienceWithout(ports, states, input, source, demand, track);
      if (needed === null) sources.delete(key);
      else most = Math.max(most, Math.min(needed, patienceFor(coverage, demand)));
      if (needed) search.reason = reasonOf(input, source.labels, coverage);
    }
    if (isHeard) search.lost.delete(metricOf(input));
    else if (known?.length) search.lost.add(metricOf(input));
    if (known !== undefined && search.known !== null) search.known.sources[place] = [...sources.values()];
    patience.set(claim, Math.max(most, patience.get(claim) ?? 0));
  }
}

/** Lowers the unobserved time of each claim to that in which the sources of this input were silent. */
async function findSilence(
  ports: EvidencePorts,
  batch: Batch,
  now: Millis,
  unheard: Map<Claim, Millis>,
): Promise<void> {
  const { offsetMs, findsEvents, rangeMs, lookbackMs } = batch.input;
  const sinceMs = batch.claims.reduce((ms, { alert }) => Math.min(ms, alert.beganMs), now);
  // A rule stays true for as long as it can read a sample. Its alert may also begin during a silence, as the range moves on.
  const memoryMs = rangeMs + lookbackMs;
  const leadMs = LOOKBACK_MS + Math.min(rangeMs, rhythmMs);
  const spanMs = Math.ceil(Math.min(now - sinceMs, Math.max(pendingMaxMs, memoryMs)) + leadMs);
  const stepMs = Math.ceil(spanMs / (5 * perRange));
  const scope: Scope = { instances: instancesOf(batch), endMs: Math.floor(now - offsetMs), spanMs, stepMs };
  const tracks = await tracksOf(ports, batch, scope);
  const sources = tracks.map(({ labels }) => ({ labels, intervalMaxMs: NEVER }));
  const states = createSourceStates(ports, sources, (instances) => ({ ...scope, instances }));
  const tracksOfAlert = tieTo(batch, tracks, ({ labels }) => labels);
  for (const claim of batch.claims)
    for (const track of tracksOfAlert(claim.alert)) {
      const fromMs = claim.alert.beganMs - offsetMs;
      let ms = unheardMs(track, fromMs, scope.endMs);
      const witnesses = ms === 0 ? [] : await states.witnessesOf(track.labels);
      if (ms > 0 && findsEvents && (witnesses === 'gone' || !(await states.mustReport(track.labels)))) ms = 0;
      for (const witness of witnesses === 'gone' ? [] : witnesses)
        ms = Math.min(ms, unwitnessedMs(witness, fromMs, scope.endMs));
      claim.search.reason = reasonOf(batch.input, track.labels, 'filling');
      unheard.set(claim, Math.min(ms, unheard.get(claim) ?? ms));
    }
}

/** A rule that looks for missing or old samples observes just that. */
function watchesSilence(rule: Rule, inputs: readonly RuleInput[]): boolean {
  const queries = [rule, ...inputs.flatMap(({ recordedBy }) => recordedBy)].map(exprOf);
  return queries.some((expr) => firesOnMissingRows(rule, expr) || callsTime(expr));
}

/** Keeps invariant 4. Call it after the rule was read, so that it knows each agent whose rows were. */
async function withoutNewAgents(ports: EvidencePorts, rule: Rule, claims: readonly Claim[]): Promise<Claim[]> {
  function hostsOf({ alert, search, isGone }: Claim): string[] {
    if (!needsWatching(rule, isGone || search.lost.size > 0)) return [];
    const sources = search.known?.sources.flat() ?? [];
    return [alert.host, ...sources.flatMap((source) => source?.labels['instance'] ?? []).map(hostIdFrom)];
  }
  const startedMs = await newAgentsOf(ports, claims.flatMap(hostsOf));
  return claims.filter((claim) => {
    const host = hostsOf(claim).find((id) => (startedMs.get(id) ?? 0) > claim.alert.firedMs);
    if (host !== undefined) claim.search.reason = `the agent of ${host} has just started`;
    return host === undefined;
  });
}

const ifTooLarge =
  <T>(handle: (error: VedetteError) => T) =>
  (error: unknown): T => {
    if (hasCode(error, 'INVALID_ARGUMENT')) return handle(error);
    throw error;
  };

export function createEvidence(ports: EvidencePorts): Evidence {
  const { clock } = ports;
  const report = createProblemLog('looking for gaps in the samples of a rule', ports, LASTING_MS);

  async function mayEnd(rule: Rule, inputs: readonly RuleInput[], claims: readonly Claim[]): Promise<Claim[]> {
    const at = clock.monotonic();
    const patience = new Map<Claim, Millis>();
    for (const batch of batchesOf(rule, inputs, claims))
      await judge(ports, batch, patience, false)
        .catch(ifTooLarge(() => judge(ports, batch, patience, true)))
        // Such a query will always be too large. It must not keep an alert for ever.
        .catch(ifTooLarge((error) => report(`${rule.name}: ${error.message}`)));
    const heard = claims.filter((claim) => {
      const { search } = claim;
      const neededMs = patience.get(claim) ?? 0;
      const sinceMs = at - (search.askedAt ?? at);
      // After a longer pause, such as a suspend, nothing was observed meanwhile.
      if (neededMs < NEVER && sinceMs < Math.max(2 * LOOKBACK_MS, 2 * (rule.prometheus?.intervalMs ?? 0)))
        search.waitedMs += Math.min(sinceMs, LOOKBACK_MS);
      search.askedAt = at;
      return search.waitedMs >= neededMs;
    });
    return withoutNewAgents(ports, rule, heard);
  }

  /** A missed alert is worse than an early one. So none is kept back for an error, or for an event whose source need not report again. */
  async function mayFire(rule: Rule, inputs: readonly RuleInput[], claims: Claim[]): Promise<Claim[]> {
    if (watchesSilence(rule, inputs)) return claims;
    for (const { search } of claims) search.askedAt = clock.monotonic();
    const now = clock.now();
    const unheard = new Map<Claim, Millis>();
    const reported = inputs.filter(({ recordedBy }) => recordedBy.length === 0);
    try {
      for (const batch of batchesOf(rule, reported, claims)) await findSilence(ports, batch, now, unheard);
    } catch (error) {
      report(`${rule.name}: ${describeError(error)}`);
      return claims;
    }
    return claims.filter((one) => !unheard.get(one) || now - one.alert.beganMs - (unheard.get(one) ?? 0) >= one.forMs);
  }

  /** An alert that keeps waiting must not cost queries in every round. */
  const isDue = ({ alert, search, overMs }: Claim): boolean =>
    (alert.firedMs > 0 && clock.now() - overMs < eagerMs) ||
    clock.monotonic() - (search.askedAt ?? -NEVER) >= rowsLateMs;

  return {
    appliesTo: remembered((rule) => inputsOf(rule, () => []).length > 0),
    async *confirm(rule, claims) {
      const inputs = inputsOf(rule, recordersAmong(rule.promql === '' ? [] : ports.recordingRules.all()));
      const pending = claims.filter((claim) => claim.alert.firedMs === 0 && isDue(claim));
      const fired = claims.filter((claim) => claim.alert.firedMs > 0 && isDue(claim));
      const firing = await mayFire(rule, inputs, pending);
      if (firing.length > 0) yield firing;
      const ending = await mayEnd(rule, inputs, fired);
      if (ending.length > 0) yield ending;
    },
  };
}
