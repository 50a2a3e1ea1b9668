// The documents of checks. The last call of a job is a document of its own, so that a call does not change the version of its check.
import { invalidArgument } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { isObject } from '../is-object.ts';
import { type Check, checkJson, parseCheck } from './check.ts';

export interface StoredCheck {
  readonly check: Check;
  readonly version: number;
  readonly createdMs: Millis;
}

export interface Ping {
  readonly atMs: Millis;
  /** That of its check. A later check with the same name does not inherit the call. */
  readonly createdMs: Millis;
}

export const storedJson = ({ check, createdMs }: Omit<StoredCheck, 'version'>) => ({ ...checkJson(check), createdMs });

/** @throws VedetteError INVALID_ARGUMENT */
export function parseStoredCheck(document: unknown, version: number): StoredCheck {
  const { createdMs, ...written } = (isObject(document) ? document : {}) as Record<string, unknown>;
  if (typeof createdMs !== 'number') throw invalidArgument('createdMs', 'createdMs is missing');
  return { check: parseCheck(written), version, createdMs };
}

/** @throws VedetteError INVALID_ARGUMENT */
export function parsePing(document: unknown): Ping {
  const { atMs, createdMs } = (isObject(document) ? document : {}) as Record<string, unknown>;
  if (typeof atMs === 'number' && typeof createdMs === 'number') return { atMs, createdMs };
  throw invalidArgument('atMs', 'a ping needs atMs and createdMs');
}
