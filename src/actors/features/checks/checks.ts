// The checks of a broker (docs/checks.md): their documents, the calls of jobs, and their states.
import { zoneWarnings } from '../../../core/alerts/send/unclear-zones.ts';
import { failedVerdict, jobVerdict } from '../../../core/features/checks/job.ts';
import { runsOf } from '../../../core/features/checks/job-runs.ts';
import { shownCheck } from '../../../core/features/checks/secrets.ts';
import type { checkKind, Ping, StoredCheck } from '../../../core/features/checks/stored-check.ts';
import { addressWarnings } from '../../../core/features/checks/target.ts';
import { undecided, type Verdict, waitingFor } from '../../../core/features/checks/vote.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import { foreignLabelWarnings } from '../../../core/base/text/foreign-patterns.ts';
import { limits } from '../../../core/base/limits.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { DocumentHandlers, Listed } from '../../cluster/control/document-routes.ts';
import { type DocumentPorts, openDocuments } from '../../cluster/control/document-store.ts';
import { createAvailability, RANGES, recordVerdicts, type RecordingPorts } from './availability.ts';
import { readHistory } from './check-history.ts';
import { createJobs, type Jobs, type JobsPorts } from './jobs.ts';
import { listOutages } from './outage-list.ts';
import { watchOutages } from './outages.ts';
import { createRelations } from './relations.ts';
import { removeCheck } from './remove-check.ts';
import { newCheckKind } from './schedule.ts';
import { createVotes, type Votes, type VotesPorts } from './votes.ts';

/** Promises reject only with a VedetteError. */
export interface Checks extends Required<Omit<DocumentHandlers<StoredCheck, typeof checkKind.path>, 'usesOf'>> {
  readonly jobs: Jobs;
  readonly votes: Votes;
  readonly all: () => ReadonlyMap<string, StoredCheck>;
  /** Those of these checks that exist, with their states. */
  named(names: ReadonlySet<string>): Promise<Listed<Json<'Check'>[]>>;
  availability(over: keyof typeof RANGES, signal?: AbortSignal): Promise<Json<'Availability'>>;
  history(check: Json<'Check'>): Promise<Json<'CheckHistory'>>;
  /** The verdict about each check that is not paused, for alerts and availability. All are unknown unless this broker leads. */
  verdicts(): ReadonlyMap<string, Verdict>;
  stop(): void;
}

export interface ChecksPorts
  extends JobsPorts,
    Omit<VotesPorts, 'checks' | keyof DocumentPorts>,
    Pick<RecordingPorts, 'samples'> {
  readonly pool: QueryPool;
}

const NEW = waitingFor('its agents');
const PAUSED = undecided('paused');
const EXCUSED = waitingFor('the next call of the scheduled job');

type Named = readonly [name: string, stored: StoredCheck];
const servicesIn = (some: readonly Named[]): string[] =>
  some.flatMap(([name, { check }]) => (check.kind === 'service' ? [name] : []));

function warningsAbout(check: StoredCheck['check'], hasAgents: boolean): string[] {
  if (check.kind === 'job') return zoneWarnings(check.schedule?.zone, 'zone');
  return [...foreignLabelWarnings('from', Object.entries(hasAgents ? {} : check.from)), ...addressWarnings(check.url)];
}

function forAlerts(verdict: Verdict, { check }: StoredCheck, last: Ping | undefined, sinceOutageMs: number): Verdict {
  if (check.kind !== 'job') return verdict;
  if (last?.failure !== undefined) return { ...verdict, hasCalled: true };
  if (last?.untold !== undefined) return { ...failedVerdict(last.untold), hasCalled: true };
  // A job may have called while the brokers could not answer, so it gets the time for one more call.
  const isExcused = sinceOutageMs < Math.min(check.withinMs, limits.checks.excusedMaxMs);
  return verdict.state === 'down' && isExcused ? EXCUSED : verdict;
}

async function historyOf(
  check: Json<'Check'>,
  { pool, clock, state }: ChecksPorts,
  checks: Checks['all'],
  jobs: Jobs,
): Promise<Json<'CheckHistory'>> {
  const history = await readHistory(pool, check, Math.floor(clock.now()));
  const stored = checks().get(check.name);
  return { ...listOutages(check, history, state.alerts), ...runsOf(stored && jobs.lastCall(check.name, stored)) };
}

export function createChecks(ports: ChecksPorts): Checks {
  const { clock } = ports;
  const documents = openDocuments(newCheckKind, ports);
  const checks = documents.all;
  const jobs = createJobs(ports, checks);
  const votes = createVotes({ ...ports, checks });
  const relations = createRelations(ports.pool, clock, checks);
  const outages = watchOutages(clock, () => ports.isLeading() || ports.leader.isElsewhere());
  const readAvailability = createAvailability(ports.pool, clock);
  const recording = recordVerdicts({ ...ports, verdicts });

  /** @param voted the verdict if it is the check of a service. */
  function verdictOf([name, stored]: Named, voted = NEW): Verdict {
    const { check } = stored;
    if (check.paused) return PAUSED;
    if (check.kind !== 'job') return voted;
    return jobVerdict(check, jobs.lastCall(name, stored), jobs.deadlines(name, stored, check), clock.now());
  }

  function verdicts(): ReadonlyMap<string, Verdict> {
    const all = [...checks()].filter(([, { check }]) => !check.paused);
    const voted = votes.own(servicesIn(all));
    const sinceOutageMs = outages.sinceLastMs();
    return new Map(
      all.map((named) => {
        const [name, stored] = named;
        if (voted === null) return [name, NEW];
        return [name, forAlerts(verdictOf(named, voted.get(name)), stored, jobs.lastCall(name, stored), sinceOutageMs)];
      }),
    );
  }

  function answerOf(named: Named, voted?: Verdict): Json<'Check'> {
    const [name, stored] = named;
    const { check, version } = stored;
    const { awaited: _, ...verdict } = verdictOf(named, voted);
    const warnings = [...warningsAbout(check, verdict.agents.length > 0), ...relations.warningsAbout(name, check)];
    const belongsTo = relations.ownerOf(check);
    return {
      name,
      version,
      ...shownCheck(check),
      ...verdict,
      ...(belongsTo !== '' && { belongsTo }),
      createdMs: stored.createdMs,
      lastPingMs: jobs.lastCall(name, stored)?.atMs ?? null,
      ...(check.kind === 'job' && !check.paused && { dueMs: jobs.deadlines(name, stored, check).dueMs }),
      ...(warnings.length > 0 && { warnings }),
    };
  }

  async function describe(some: readonly Named[]): Promise<Listed<Json<'Check'>[]>> {
    try {
      const voted = await votes.read(servicesIn(some));
      return { items: some.map((named) => answerOf(named, voted.get(named[0]))) };
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      const incompleteReason = `the votes cannot be read: ${describeError(error)}`;
      const unknown = undecided(incompleteReason);
      return { items: some.map((named) => answerOf(named, unknown)), complete: false, incompleteReason };
    }
  }

  async function get(name: string): Promise<Json<'Check'> | undefined> {
    await relations.refresh();
    const stored = checks().get(name);
    return stored && (await describe([[name, stored]])).items[0];
  }

  return {
    ...{ get, jobs, verdicts, votes },
    all: checks,
    completeness: documents.completeness,
    list: () => relations.refresh().then(() => describe([...checks()])),
    named: (names) => describe([...checks()].filter(([name]) => names.has(name))),
    async put(name, written, version) {
      const before = documents.versionOf(name);
      const saved = await documents.save(name, written, version);
      await relations.refresh(saved.value.check);
      // The URL of a job comes from this broker's copy of the check.
      if (saved.value.check.kind === 'job') await documents.completeness();
      // A check that has not changed still has its votes.
      const same = saved.version === before ? await get(name) : undefined;
      return same ?? answerOf([name, { ...saved.value, version: saved.version }]);
    },
    remove: (name) => removeCheck(name, ports, jobs.forget),
    availability: (over, signal) => readAvailability([...checks()], RANGES[over], signal),
    history: (check) => historyOf(check, ports, checks, jobs),
    stop() {
      recording.cancel();
      outages.stop();
      jobs.stop();
    },
  };
}
