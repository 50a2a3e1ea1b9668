// Joins the jobs of the file with those that its section `kubernetes` finds. The code for these is loaded on demand.
import { describeError } from '../../../../core/base/errors.ts';
import type { MonitorJobs } from '../../../../core/host/kubernetes/monitors/jobs.ts';
import type { Config } from '../../../../core/host/scrape-targets/config.ts';
import type { Job } from '../../../../core/host/scrape-targets/job.ts';
import type { ConfigPorts } from './config-ports.ts';
import { md5 } from './load-config.ts';

export interface ClusterJobs {
  /** Null ends all jobs. */
  use(config: Config | null): void;
  /** One text for each object that has a problem. */
  problems(): readonly string[];
}

const NOTHING: MonitorJobs = { jobs: [], problems: [] };

/** The order is that of precedence: the file's jobs, monitors, the file's fallback jobs, annotated Services. */
function joined({ jobs, cluster }: Config, found: readonly Job[]): Job[] {
  const isFallback = ({ name }: Job) => cluster?.fallbackJobs.includes(name) === true;
  const names = new Set(jobs.map(({ name }) => name));
  const others = found.filter(({ name }) => !names.has(name));
  const yielding = [
    ...others.filter(({ reading }) => reading !== undefined),
    ...jobs.filter(isFallback),
    ...others.filter(({ reading }) => reading === undefined),
  ];
  return [...jobs.filter((job) => !isFallback(job)), ...yielding.map((job) => ({ ...job, yields: true }))];
}

export function createClusterJobs(ports: ConfigPorts, changed: (jobs: readonly Job[]) => void): ClusterJobs {
  let current: Config | null = null;
  let found = NOTHING;
  let stopping = new AbortController();
  const keyOf = (config: Config | null) => config?.cluster && JSON.stringify([config.cluster, config.global]);
  const tell = () => changed(current === null ? [] : joined(current, found.jobs));

  function start({ cluster: settings, global }: Config, { signal }: AbortController): void {
    function take(next: MonitorJobs): void {
      if (signal.aborted) return;
      for (const problem of next.problems) if (!found.problems.includes(problem)) ports.warn(problem);
      found = next;
      tell();
    }
    if (settings === null) return;
    void import('../kubernetes/monitors.ts')
      .then(({ watchMonitors }) =>
        watchMonitors(ports, { settings, global, version: ports.version, md5 }, take, signal),
      )
      .catch((error: unknown) => take({ jobs: [], problems: [`monitors: ${describeError(error)}`] }));
  }

  return {
    use(config) {
      if (keyOf(config) !== keyOf(current)) {
        stopping.abort();
        stopping = new AbortController();
        // With other settings, the jobs go on until their monitors are read again.
        if (config?.cluster) start(config, stopping);
        else found = NOTHING;
      }
      current = config;
      tell();
    },
    problems: () => found.problems,
  };
}
