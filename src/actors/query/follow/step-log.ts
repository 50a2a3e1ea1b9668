// The steps that the rows of followed hosts take in one process. A request starts the record of a host, which ends ten seconds after the
// last one. The page joins the records of all processes (web/src/follow).
import type { Subscription } from 'rxjs';
import { VedetteError } from '../../../core/base/errors.ts';
import { FOLLOW_MARK } from '../../../core/data/cluster/follow-mark.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Json } from '../../base/api/table/json.ts';

export type Step = Json<'BatchStep'>;

interface Followed {
  readonly steps: Step[];
  readonly watching: Subscription | undefined;
  readonly end: Timer;
}

const { keptForMs, followedHostsMax, followedStepsMax, followedRowsMax } = limits.inspector;

export class StepLog {
  readonly hosts = new Map<string, Followed>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the recent steps of the host. @param watch is called if its record begins now, and unsubscribed at the end. */
  follow(host: HostId, watch?: () => Subscription | undefined): Step[] {
    const known = this.hosts.get(host);
    if (known === undefined && this.hosts.size >= followedHostsMax)
      throw new VedetteError(
        'RESOURCE_EXHAUSTED',
        `${followedHostsMax} hosts are being followed, which is the limit; try ${host} again in ${keptForMs / 1000} s`,
      );
    known?.end.cancel();
    const steps = known?.steps.filter(({ at }) => at >= this.#clock.now() - keptForMs) ?? [];
    const end = this.#clock.after(keptForMs, () => this.#end(host));
    this.hosts.set(host, { steps, end, watching: known?.watching ?? watch?.() });
    return [...steps];
  }

  note(host: string, step: Omit<Step, 'at'>): void {
    const steps = this.hosts.get(host)?.steps;
    if (steps === undefined) return;
    if (steps.length >= followedStepsMax) steps.splice(0, followedStepsMax / 2);
    steps.push({ at: this.#clock.now(), ...step, ...(step.rows && { rows: step.rows.slice(-followedRowsMax) }) });
  }

  /** Returns a function that notes the rows in a response. Null if the subscription has no mark, so that others cost nothing. */
  forSubscription(request: vedette.v1.ISubscribeRequest, step: string) {
    const mark = request.metrics?.find((name) => name.startsWith(FOLLOW_MARK));
    if (mark === undefined) return null;
    return <Response extends vedette.v1.ISubscribeResponse>(response: Response): Response => {
      for (const { hostId, timestampsMs, partial } of response.frames ?? [])
        if (!partial) this.note(hostId ?? '', { step, mark, rows: timestampsMs ?? [] });
      return response;
    };
  }

  stop(): void {
    for (const host of this.hosts.keys()) this.#end(host);
  }

  #end(host: string): void {
    this.hosts.get(host)?.end.cancel();
    this.hosts.get(host)?.watching?.unsubscribe();
    this.hosts.delete(host);
  }
}
