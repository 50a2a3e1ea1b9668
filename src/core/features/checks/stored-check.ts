// The documents of checks. The last call of a job is a document of its own, so that a call does not change the version of its check.
import { checkName } from '../../base/check-name.ts';
import { isSameJson } from '../../base/collections.ts';
import { documentKind, type StoredKind } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { checkLogin } from '../../base/net/url-login.ts';
import { type Check, checkJson, parseCheck } from './check.ts';
import type { FailedCall, JobCall } from './job.ts';
import { isJobRuns, type JobRuns } from './job-runs.ts';
import { shownCheck, withSecrets, withStandIns } from './secrets.ts';

export interface StoredCheck {
  readonly check: Check;
  readonly version: number;
  readonly createdMs: Millis;
  /** The time at which a job was last resumed, or got another schedule. */
  readonly sinceMs?: Millis | undefined;
}

export interface Ping extends JobCall {
  /** That of its check. A later check with the same name does not inherit the call. */
  readonly createdMs: Millis;
  /** An earlier failure that no alert has yet (actors/features/checks/untold-failures.ts). */
  readonly untold?: FailedCall | undefined;
  /** This call, and those before it. */
  readonly history?: JobRuns | undefined;
}

const storedJson = ({ check, createdMs, sinceMs }: Omit<StoredCheck, 'version'>) => ({
  ...checkJson(check),
  createdMs,
  sinceMs,
});

/** @throws VedetteError INVALID_ARGUMENT */
function parseStoredCheck(document: unknown, version: number): StoredCheck {
  const { createdMs, sinceMs, ...written } = (isObject(document) ? document : {}) as Record<string, unknown>;
  if (typeof createdMs !== 'number') throw invalidArgument('createdMs', 'createdMs is missing');
  return { check: parseCheck(written), version, createdMs, ...(typeof sinceMs === 'number' && { sinceMs }) };
}

function sinceOf(check: Check, before: StoredCheck | undefined, now: Millis): Millis | undefined {
  if (check.kind !== 'job' || before?.check.kind !== 'job') return undefined;
  const isResumed = before.check.paused === true && !check.paused;
  const isMoved = !isSameJson(check.schedule, before.check.schedule);
  return isResumed || isMoved ? Math.floor(now) : before.sinceMs;
}

const isFailedCall = (json: unknown): json is FailedCall =>
  isObject(json) && typeof json['atMs'] === 'number' && typeof json['failure'] === 'string';

/** @throws VedetteError INVALID_ARGUMENT */
function parsePing(document: unknown): Ping {
  const { atMs, createdMs, failure, startMs, untold, history } = (isObject(document) ? document : {}) as Record<
    string,
    unknown
  >;
  if (typeof atMs === 'number' && typeof createdMs === 'number')
    return {
      atMs,
      createdMs,
      ...(typeof failure === 'string' && { failure }),
      ...(typeof startMs === 'number' && { startMs }),
      ...(isFailedCall(untold) && { untold }),
      ...(isJobRuns(history) && { history }),
    };
  throw invalidArgument('atMs', 'a ping needs atMs and createdMs');
}

export const checkKind = documentKind({
  name: 'check',
  plural: 'checks',
  path: '/api/v1/checks',
  onlyAnswered: [
    'state',
    'reason',
    'agents',
    'durationMs',
    'certificateEndMs',
    'renewal',
    'createdMs',
    'lastPingMs',
    'dueMs',
    'pingUrl',
    'belongsTo',
  ],
  read: (_, stored, version) => parseStoredCheck(stored, version),
  parse(name, written, { now, before }): StoredCheck {
    checkName(name);
    const check = parseCheck(written);
    const [url, urlBefore] = [check, before?.check].map((each) => (each?.kind === 'service' ? each.url : ''));
    if (url && url !== urlBefore) checkLogin(url, 'url');
    const createdMs = before?.check.kind === check.kind ? before.createdMs : Math.floor(now);
    // The defaults make the document longer than it was written, and it must stay readable.
    return parseStoredCheck(storedJson({ check, createdMs, sinceMs: sinceOf(check, before, now) }), 0);
  },
  stored: (stored: StoredCheck) => storedJson(stored),
  quota: limits.checks,
  // A new version would void the votes, and files are applied again and again.
  keepsVersion: true,
  shown: ({ check }) => shownCheck(check),
  secrets: { restore: (written, before) => withSecrets(written, before?.check), standIn: withStandIns },
});

export const pingKind: StoredKind<Ping> = {
  name: 'ping',
  read: (_, stored) => parsePing(stored),
};
