// The calls of jobs, and their secret URLs (docs/jobs.md).
//
// The secret of a job is a keyed hash of its name and its time of creation. All jobs share one key, so a job needs no write to get its URL.
// To replace a URL, the job gets a key of its own.
import { createHmac, timingSafeEqual } from 'node:crypto';
import { cached } from '../../../core/base/cached.ts';
import { type Deadlines, deadlinesOf, earlyStartOf, type JobCheck } from '../../../core/features/checks/job.ts';
import { failureText, type JobFailure } from '../../../core/features/checks/job-report.ts';
import { durationOf, withRun } from '../../../core/features/checks/job-runs.ts';
import { checkKind, type Ping, pingKind, type StoredCheck } from '../../../core/features/checks/stored-check.ts';
import type { StoredKind } from '../../../core/features/control/document-kind.ts';
import { failedPrecondition, invalidArgument, notFound, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import type { Caller } from '../../base/api/caller.ts';
import { checkJobHost } from '../../cluster/access/agent-rights.ts';
import type { Json } from '../../base/api/table/json.ts';
import { type DocumentPorts, missingDocument, openStore } from '../../cluster/control/document-store.ts';
import { nextStart } from './schedule.ts';
import { keepUntoldFailures, type UntoldPorts } from './untold-failures.ts';

interface JobCall {
  readonly name: string;
  readonly secret?: string;
  readonly caller?: Caller | undefined;
}

/** Promises reject only with a VedetteError. */
export interface Jobs {
  /** Resolves when a quorum has the call. Without `secret`, the caller must have been admitted. */
  ping(call: JobCall, failure?: JobFailure): Promise<Json<'Ping'>>;
  lastCall(name: string, stored: StoredCheck): Ping | undefined;
  deadlines(name: string, stored: StoredCheck, job: JobCheck): Deadlines;
  /** Creates the shared key if a job needs it. If that fails, jobs have no URL until the next time. */
  prepareUrls(): Promise<void>;
  pingPath(name: string): string | undefined;
  replaceUrl(name: string): Promise<void>;
  /** It never rejects, because `createdMs` keeps a later job from inheriting a call or a URL. */
  forget(name: string): Promise<void>;
  stop(): void;
}

export interface JobsPorts extends DocumentPorts, UntoldPorts {
  readonly state: DocumentPorts['state'] & UntoldPorts['state'];
  readonly newSecret: () => string;
}

const keyKind: StoredKind<{ readonly key: string }> = {
  name: 'ping-key',
  read(_, stored) {
    if (isObject(stored) && typeof stored['key'] === 'string') return { key: stored['key'] };
    throw invalidArgument('key', 'key is missing');
  },
};

/** No check can have this name. */
const SHARED = '*';
const ATTEMPTS = 3;

/** @param dueMs the deadline before this call. */
function callAt(job: JobCheck, atMs: Millis, failure: string | undefined, last: Ping | undefined, dueMs: Millis) {
  const startMs = earlyStartOf(job, atMs, last, dueMs, nextStart);
  const durationMs = startMs === undefined ? durationOf(job, atMs, dueMs, nextStart) : undefined;
  const run = { atMs, ...(failure !== undefined && { failure }), ...(durationMs !== undefined && { durationMs }) };
  return { atMs, startMs, history: withRun(last, run) };
}

export function createJobs(ports: JobsPorts, checks: () => ReadonlyMap<string, StoredCheck>): Jobs {
  const { caughtUp, clock, newSecret } = ports;
  const [pings, keys] = [openStore(pingKind, ports), openStore(keyKind, ports)];
  const untoldFailures = keepUntoldFailures(ports, pings);
  const known = new WeakMap<StoredCheck, WeakMap<object, Deadlines>>();

  function lastCall(name: string, { createdMs }: StoredCheck): Ping | undefined {
    const ping = pings.all().get(name);
    return ping?.createdMs === createdMs ? ping : undefined;
  }

  function secretOf(name: string): string | undefined {
    const [stored, found] = [checks().get(name), keys.all().get(name) ?? keys.all().get(SHARED)];
    if (stored?.check.kind !== 'job' || found === undefined) return undefined;
    return createHmac('sha256', found.key).update(`${name} ${stored.createdMs}`).digest('hex').slice(0, 32);
  }

  /** The error does not tell whether the job exists. */
  function checkSecret(name: string, secret: string): void {
    const [given, right] = [Buffer.from(secret), Buffer.from(secretOf(name) ?? '')];
    if (right.length > 0 && given.length === right.length && timingSafeEqual(given, right)) return;
    throw notFound('secret', 'no scheduled job has this URL; it may have been replaced');
  }

  function jobNamed(name: string): readonly [StoredCheck, JobCheck] {
    const stored = checks().get(name);
    if (stored === undefined) throw missingDocument(checkKind, name);
    if (stored.check.kind === 'job') return [stored, stored.check];
    const message = `the check ${name} has a url; only one with heartbeat or cron takes calls`;
    throw failedPrecondition('name', message);
  }

  function deadlines(name: string, stored: StoredCheck, job: JobCheck): Deadlines {
    const last = lastCall(name, stored);
    const byCall = cached(known, stored, () => new WeakMap<object, Deadlines>());
    return cached(byCall, last ?? job, () => deadlinesOf(job, stored.sinceMs ?? stored.createdMs, last, nextStart));
  }

  return {
    lastCall,
    deadlines,
    stop: () => untoldFailures.stop(),
    async ping({ name, secret, caller = {} }, reported) {
      const atMs = Math.floor(clock.now());
      const failure = reported && failureText(reported);
      let triedMs: number | undefined;
      for (let attempt = 1; ; attempt++) {
        await caughtUp();
        if (secret !== undefined) checkSecret(name, secret);
        const [stored, job] = jobNamed(name);
        checkJobHost(name, stored.check.host, caller);
        const last = lastCall(name, stored);
        // Each call is an entry in the log, and a script may call in a loop.
        const isOvertaken = attempt > 1 && last?.atMs !== triedMs;
        const isSoon =
          isOvertaken || Math.abs(atMs - (last?.atMs ?? 0)) < Math.min(limits.checks.pingMs, job.withinMs / 10);
        if (last !== undefined && last.failure === failure && isSoon) return { name, atMs: last.atMs };
        const result = failure === undefined ? { untold: untoldFailures.before(name, stored, last) } : { failure };
        triedMs = last?.atMs;
        try {
          const call = callAt(job, atMs, failure, last, deadlines(name, stored, job).dueMs);
          const ping = { ...call, createdMs: stored.createdMs, ...result };
          await pings.write(name, ping, pings.versionOf(name));
          return { name, atMs };
        } catch (error) {
          // Another call was recorded at the same moment, perhaps with another result. Or the leader has removed `untold`.
          if (attempt === ATTEMPTS || !(error instanceof VedetteError && error.field === 'version')) throw error;
        }
      }
    },
    async prepareUrls() {
      if (keys.all().has(SHARED) || ![...checks().values()].some(({ check }) => check.kind === 'job')) return;
      const written = keys.write(SHARED, { key: newSecret() }, 0).finally(caughtUp);
      await withTimeout(clock, limits.control.attemptMs, 'the key is not stored', written).catch(() => {});
    },
    pingPath(name) {
      const secret = secretOf(name);
      return secret && `/ping/${name}/${secret}`;
    },
    async replaceUrl(name) {
      await caughtUp();
      jobNamed(name);
      await keys.write(name, { key: newSecret() });
      await caughtUp();
    },
    async forget(name) {
      for (const store of [pings, keys]) if (store.all().has(name)) await store.remove(name).catch(() => {});
    },
  };
}
