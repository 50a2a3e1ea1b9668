// What an alert waits for, as it is recorded with the alert.
import type { Millis } from '../../base/ids.ts';
import type { vedette } from '../../data/proto/proto.ts';

/** The side of a connection that is waited for. */
export interface Waited {
  /** '' for an address outside the fleet. */
  readonly host: string;
  /** The unit, container or program that listens; '' if it is not known. */
  readonly program: string;
  /** `ADDRESS:PORT`. */
  readonly address: string;
}

export interface FoundWaits {
  /** Never empty. The last entry is the likely cause. */
  readonly waitsFor: readonly Waited[];
  /** The time at which the last wait began, by the brokers' clock. */
  readonly sinceMs: Millis;
  /** Such as `Since 03:12:07 UTC, app.service on web-1 waits for MariaDB on db-1.` */
  readonly text: string;
}

export const waitedFromProto = ({ host, program, address }: vedette.v1.IAlertWaited): Waited => ({
  host: host ?? '',
  program: program ?? '',
  address: address ?? '',
});
