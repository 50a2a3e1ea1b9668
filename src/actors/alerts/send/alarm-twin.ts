// Two threads of a broker can send `no-writes`. They give it one id, and each leaves out the receivers that the other has reached.
import type { Millis } from '../../../core/base/ids.ts';

export interface FiredAlarm {
  readonly firedMs: Millis;
  readonly reached: readonly string[];
}

/** The same alarm in the other thread. Null stands for an alarm that does not fire. */
export interface AlarmTwin {
  fired(): FiredAlarm | null;
  tell(own: FiredAlarm | null): void;
}
