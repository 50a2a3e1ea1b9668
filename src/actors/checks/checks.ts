// The checks of a broker (docs/checks.md): their documents, the calls of jobs, and their states.
import { shownCheck } from '../../core/checks/secrets.ts';
import { checkKind, pingKind, type StoredCheck } from '../../core/checks/stored-check.ts';
import { addressWarnings } from '../../core/checks/target.ts';
import { jobVerdict, undecided, type Verdict, waitingFor } from '../../core/checks/vote.ts';
import { describeError, VedetteError } from '../../core/errors.ts';
import { foreignLabelWarnings } from '../../core/foreign-patterns.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { Json } from '../api/table/json.ts';
import type { DocumentHandlers, Listed } from '../control/document-routes.ts';
import { type DocumentPorts, missingDocument, openDocuments, openStore } from '../control/document-store.ts';
import { RANGES, readAvailability, recordVerdicts, type RecordingPorts } from './availability.ts';
import { watchOutages } from './outages.ts';
import { createVotes, type Votes, type VotesPorts } from './votes.ts';

/** Promises reject only with a VedetteError. */
export interface Checks
  extends Pick<Votes, 'syncChecks' | 'readVotes'>,
    Required<DocumentHandlers<StoredCheck, typeof checkKind.path>> {
  /** Resolves when a quorum has the call. */
  ping(name: string): Promise<Json<'Ping'>>;
  availability(over: keyof typeof RANGES, signal?: AbortSignal): Promise<Json<'Availability'>>;
  /** The verdict about each check, for alerts and availability. All are unknown unless this broker leads. */
  verdicts(): ReadonlyMap<string, Verdict>;
  stop(): void;
}

export interface ChecksPorts
  extends DocumentPorts,
    Omit<VotesPorts, 'checks' | keyof DocumentPorts>,
    Pick<RecordingPorts, 'samples'> {
  readonly pool: QueryPool;
}

const NEW = waitingFor('its agents');
const EXCUSED = waitingFor('the next call of the job');

export function createChecks(ports: ChecksPorts): Checks {
  const { caughtUp, clock } = ports;
  const documents = openDocuments(checkKind, ports);
  const checks = documents.all;
  const pings = openStore(pingKind, ports);
  const votes = createVotes({ ...ports, checks });
  const outages = watchOutages(clock, () => ports.isLeading() || ports.leader() !== null);
  const recording = recordVerdicts({ ...ports, verdicts });

  type Named = readonly [name: string, stored: StoredCheck];
  const servicesIn = (some: readonly Named[]): string[] =>
    some.flatMap(([name, { check }]) => (check.kind === 'service' ? [name] : []));

  function lastPingOf([name, { createdMs }]: Named): Millis | null {
    const ping = pings.all().get(name);
    return ping?.createdMs === createdMs ? ping.atMs : null;
  }

  /** @param voted the verdict if it is the check of a service. */
  function verdictOf(named: Named, voted = NEW): Verdict {
    const [, { check, createdMs }] = named;
    return check.kind === 'job' ? jobVerdict(check.heartbeatMs, createdMs, lastPingOf(named), clock.now()) : voted;
  }

  function verdicts(): ReadonlyMap<string, Verdict> {
    const all = [...checks()];
    const voted = votes.own(servicesIn(all));
    const sinceOutageMs = outages.sinceLastMs();
    // A job may have called while the brokers could not answer, so it gets the time for one more call.
    const isExcused = ({ check }: StoredCheck): boolean =>
      check.kind === 'job' && sinceOutageMs < Math.min(check.heartbeatMs, limits.checks.excusedMaxMs);
    return new Map(
      all.map((named) => {
        const [name, stored] = named;
        const verdict = voted === null ? NEW : verdictOf(named, voted.get(name));
        return [name, verdict.state === 'down' && isExcused(stored) ? EXCUSED : verdict];
      }),
    );
  }

  function answerOf(named: Named, voted?: Verdict): Json<'Check'> {
    const [name, { check, version }] = named;
    const { awaited: _, ...verdict } = verdictOf(named, voted);
    const from = check.kind === 'service' && verdict.agents.length === 0 ? check.from : {};
    const warnings = [
      ...foreignLabelWarnings('from', Object.entries(from)),
      ...(check.kind === 'service' ? addressWarnings(check.url) : []),
    ];
    return {
      name,
      version,
      ...shownCheck(check),
      ...verdict,
      lastPingMs: lastPingOf(named),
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
    const stored = checks().get(name);
    return stored && (await describe([[name, stored]])).items[0];
  }

  return {
    ...{ get, verdicts, syncChecks: votes.syncChecks, readVotes: votes.readVotes },
    completeness: documents.completeness,
    list: () => describe([...checks()]),
    async put(name, written, version) {
      const before = documents.versionOf(name);
      const saved = await documents.save(name, written, version);
      // A check that has not changed still has its votes.
      const same = saved.version === before ? await get(name) : undefined;
      return same ?? answerOf([name, { ...saved.value, version: saved.version }]);
    },
    async remove(name) {
      const removed = await documents.remove(name);
      // If this fails, `createdMs` keeps a later check from inheriting the call.
      if (pings.all().has(name)) await pings.remove(name).catch(() => {});
      return removed;
    },
    async ping(name) {
      await caughtUp();
      const stored = checks().get(name);
      if (stored === undefined) throw missingDocument(checkKind, name);
      const { check, createdMs } = stored;
      if (check.kind !== 'job')
        throw new VedetteError(
          'FAILED_PRECONDITION',
          `the check ${name} has a url; only one with heartbeat takes calls`,
          { field: 'name' },
        );
      const [atMs, lastMs] = [Math.floor(clock.now()), lastPingOf([name, stored])];
      // Each call is an entry in the log, and a script may call in a loop.
      if (lastMs !== null && Math.abs(atMs - lastMs) < Math.min(limits.checks.pingMs, check.heartbeatMs / 10))
        return { name, atMs: lastMs };
      await pings.write(name, { atMs, createdMs }, pings.versionOf(name)).catch((error: unknown) => {
        // Another call was recorded at the same moment.
        if (!(error instanceof VedetteError && error.code === 'ABORTED' && error.field === 'version')) throw error;
      });
      return { name, atMs };
    },
    availability: (over, signal) =>
      readAvailability(ports.pool, [...checks().keys()], RANGES[over], clock.now(), signal),
    stop() {
      recording.cancel();
      outages.stop();
    },
  };
}
