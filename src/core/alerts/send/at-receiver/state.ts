// What the answers about an alert and a receiver follow from.
import type { Millis } from '../../../base/ids.ts';
import type { AgreedAlert } from '../../alert-log.ts';
import type { Inhibitor, InhibitorState } from '../../inhibitions/inhibitor.ts';
import type { Duty, Handled } from '../../on-call/duty.ts';
import type { Receiver } from '../../receivers/receiver.ts';
import type { Selectable } from '../selection.ts';
import type { Silence } from '../silence.ts';
import type { Timed } from '../stand-ins.ts';

export type Told = Timed & Pick<AgreedAlert, 'notified'> & Partial<Pick<AgreedAlert, 'deliveries'>>;

/** An alert need not be recorded yet. */
export type Routable = Told & Handled & Pick<AgreedAlert, 'state' | 'sinceMs' | 'raisedMs' | 'hold'>;

export interface RoutingState extends InhibitorState {
  readonly receivers: ReadonlyMap<string, Receiver>;
  readonly silences: ReadonlyMap<string, Silence>;
  /** The version of a stored receiver. */
  readonly versionOf: (receiver: string) => number;
}

export interface SendState extends RoutingState {
  readonly inhibitor: Inhibitor;
  readonly duty: Duty;
  readonly isSilenced: (alert: Selectable) => boolean;
  readonly titleOf?: (check: string) => string | undefined;
}

/** The time since the alert has fired. The clock may have been set back. */
export const ageOf = ({ firedMs }: Timed, { now }: SendState): Millis => Math.abs(now - firedMs);

export const isLoud = (alert: AgreedAlert, { isSilenced }: SendState): boolean =>
  alert.state === 'firing' && !isSilenced(alert);
