// Decides which hosts are alive, from the samples that other programs report for them.
//
// Prometheus also reports for a target that it cannot reach: `up` is 0 then. So if a host has series called `up`, at least one of them must
// be non-zero. NaN, stale markers and old samples show nothing.
import { cached } from '../../base/cached.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { SampleBatch } from './sample-batch.ts';

interface Reported {
  readonly at: Millis;
  readonly isUp: boolean;
}

const { blockIdleMs } = limits.protocols;

/** True for the heartbeats of a forwarder like that of remote write and OTLP. Its hosts may report minutes apart. */
export const isProtocolForwarder = (beat: { readonly agent: string; readonly rowsEveryMs: Millis }): boolean =>
  beat.agent === '' && beat.rowsEveryMs >= blockIdleMs;

export class ReportingHosts {
  /** For each host, the time of its last report, and the last `up` for each value of the label `job`. */
  readonly #hosts = new Map<HostId, { at: Millis; readonly jobs: Map<string, Reported> }>();

  /** @param now a monotonic time. @param ids the names under which some of the hosts are stored. */
  note(
    { hosts, ups }: Pick<SampleBatch, 'hosts' | 'ups'>,
    now: Millis,
    ids?: ReadonlyMap<HostId, HostId> | null,
  ): void {
    const idOf = (host: HostId) => ids?.get(host) ?? host;
    for (const host of hosts) cached(this.#hosts, idOf(host), () => ({ at: now, jobs: new Map() })).at = now;
    for (const [{ block, upOfJob }, value] of ups)
      this.#hosts.get(idOf(block.host))?.jobs.set(upOfJob ?? '', { at: now, isUp: value !== 0 });
  }

  /** Returns the hosts that are alive, and forgets the hosts and jobs that have not been reported for a while. */
  alive(now: Millis): HostId[] {
    const alive: HostId[] = [];
    for (const [host, { at, jobs }] of this.#hosts) {
      for (const [job, reported] of jobs) if (now - reported.at >= blockIdleMs) jobs.delete(job);
      if (now - at >= blockIdleMs) this.#hosts.delete(host);
      else if (jobs.size === 0 || [...jobs.values()].some(({ isUp }) => isUp)) alive.push(host);
    }
    return alive;
  }
}
