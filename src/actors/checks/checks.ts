// The checks of a broker (docs/checks.md): their documents, the calls of jobs, and their states.
import { checkName } from '../../core/alerts/rule.ts';
import { parseCheck } from '../../core/checks/check.ts';
import { shownCheck, withSecrets } from '../../core/checks/secrets.ts';
import { parsePing, parseStoredCheck, type StoredCheck, storedJson } from '../../core/checks/stored-check.ts';
import { jobVerdict, undecided, type Verdict, waitingFor } from '../../core/checks/vote.ts';
import type { ControlState } from '../../core/control/control-state.ts';
import { needsNewFormats } from '../../core/control/features.ts';
import { describeError, VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { Json } from '../api/table/json.ts';
import { createStoredDocuments, missingDocument, type StoredDocumentsPorts } from '../control/stored-documents.ts';
import { RANGES, readAvailability, recordVerdicts, type RecordingPorts } from './availability.ts';
import { watchOutages } from './outages.ts';
import { createVotes, type Votes, type VotesPorts } from './votes.ts';

/** Promises reject only with a VedetteError. */
export interface Checks extends Pick<Votes, 'syncChecks' | 'readVotes'> {
  list(): Promise<Json<'CheckList'>>;
  get(name: string): Promise<Json<'Check'>>;
  /** @param version the version to replace; undefined replaces any version. */
  put(name: string, written: Readonly<Record<string, unknown>>, version: number | undefined): Promise<Json<'Check'>>;
  remove(name: string): Promise<void>;
  /** Resolves when a quorum has the call. */
  ping(name: string): Promise<Json<'Ping'>>;
  availability(over: keyof typeof RANGES, signal?: AbortSignal): Promise<Json<'Availability'>>;
  /** The verdict about each check, for alerts and availability. All are unknown unless this broker leads. */
  verdicts(): ReadonlyMap<string, Verdict>;
  stop(): void;
}

export interface ChecksPorts extends StoredDocumentsPorts, Omit<VotesPorts, 'checks'>, Pick<RecordingPorts, 'samples'> {
  readonly state: Pick<ControlState, 'documents' | 'features'>;
  readonly pool: QueryPool;
}

const NEW = waitingFor('its agents');
const EXCUSED = waitingFor('the next call of the job');

export function createChecks(ports: ChecksPorts): Checks {
  const { state, caughtUp, clock } = ports;
  const documents = createStoredDocuments(ports);
  const versionOf = (name: string): number => documents.versionOf('check', name);
  const checks = documents.parsed('check', (name, document) => parseStoredCheck(document, versionOf(name)));
  const pings = documents.parsed('ping', (_, document) => parsePing(document));
  const votes = createVotes({ ...ports, checks });
  const outages = watchOutages(clock, () => ports.isLeading() || ports.leader() !== null);
  const recording = recordVerdicts({ ...ports, verdicts });

  type Named = readonly [name: string, stored: StoredCheck];
  const servicesIn = (some: readonly Named[]): string[] =>
    some.flatMap(([name, { check }]) => (check.kind === 'service' ? [name] : []));

  function lastPingOf([name, { createdMs }]: Named): Millis | null {
    const ping = pings().get(name);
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
    return { name, version, ...shownCheck(check), ...verdict, lastPingMs: lastPingOf(named) };
  }

  async function describe(some: readonly Named[]): Promise<Json<'CheckList'>> {
    try {
      const voted = await votes.read(servicesIn(some));
      return { checks: some.map((named) => answerOf(named, voted.get(named[0]))), complete: true };
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      const incompleteReason = `the votes cannot be read: ${describeError(error)}`;
      const unknown = undecided(incompleteReason);
      return { checks: some.map((named) => answerOf(named, unknown)), complete: false, incompleteReason };
    }
  }

  function find(name: string): StoredCheck {
    const stored = checks().get(name);
    if (stored === undefined) throw missingDocument('check', name);
    return stored;
  }

  async function get(name: string): Promise<Json<'Check'>> {
    // Another broker may just have saved it.
    if (!checks().has(name)) await caughtUp();
    const named = [name, find(name)] as const;
    return (await describe([named])).checks[0] ?? answerOf(named);
  }

  return {
    ...{ get, verdicts, syncChecks: votes.syncChecks, readVotes: votes.readVotes },
    list: () => describe([...checks()]),
    async put(name, written, version) {
      checkName(name);
      await caughtUp();
      const before = checks().get(name);
      const check = parseCheck(withSecrets(written, before?.check));
      if (!state.features.has('alerts')) throw needsNewFormats('name', 'a check');
      if (versionOf(name) === 0 && state.documents.all('check').length >= limits.checks.max)
        throw new VedetteError('RESOURCE_EXHAUSTED', `there are ${limits.checks.max} checks: delete some`);
      const createdMs = before?.check.kind === check.kind ? before.createdMs : Math.floor(clock.now());
      const body = storedJson({ check, createdMs });
      // A new version would void the votes, and files are applied again and again.
      const isSame = JSON.stringify(body) === state.documents.get('check', name)?.body;
      if (isSame && (version ?? before?.version) === before?.version) return get(name);
      // The defaults make the document longer than it was written, and it must stay readable.
      parseStoredCheck(body, 0);
      const saved = await documents.put('check', name, body, version ?? versionOf(name));
      return answerOf([name, { check, createdMs, version: saved }]);
    },
    async remove(name) {
      await documents.remove('check', name);
      // If this fails, `createdMs` keeps a later check from inheriting the call.
      if (pings().has(name)) await documents.remove('ping', name).catch(() => {});
    },
    async ping(name) {
      await caughtUp();
      const stored = find(name);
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
      const version = documents.versionOf('ping', name);
      await documents.put('ping', name, { atMs, createdMs }, version).catch((error: unknown) => {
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
