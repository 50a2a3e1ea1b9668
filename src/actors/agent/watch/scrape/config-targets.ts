// Follows the file of --scrape-config and its sources of targets.
//
//   file, every few seconds ─▶ jobs ─▶ sources ─▶ found labels ─▶ relabelling ─▶ `changed`, with all targets
//
// Invariants
//   1. A file with an error changes nothing: the last good one goes on.
//   2. A job or a source whose settings stay the same is not started again.
//   3. A job keeps its targets until all its new sources have answered or failed, so a reload writes no needless stale markers.
import { cached } from '../../../../core/base/cached.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { findingText } from '../../../../core/host/scrape-targets/config-fields.ts';
import type { Config } from '../../../../core/host/scrape-targets/config.ts';
import { type JobTargets, type Relabelled, targetsOfJob } from '../../../../core/host/scrape-targets/job-targets.ts';
import type { Job } from '../../../../core/host/scrape-targets/job.ts';
import { scrapeOnce } from '../../../../core/host/scrape-targets/scrape-once.ts';
import type { DroppedTarget, TargetLabels } from '../../../../core/host/scrape-targets/target-state.ts';
import type { JobTarget } from '../../../../core/host/scrape-targets/target.ts';
import { countText } from '../../../../core/base/text/units.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import { runWork } from '../../../../streams/run-work.ts';
import { sleep } from '../../../../streams/time/sleep.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { createClusterJobs } from './cluster-jobs.ts';
import type { ConfigPorts, Decode, Found } from './config-ports.ts';
import { createHttpAccess, type HttpAccess } from './http-access.ts';
import { type LoadedConfig, loadConfig, md5, readTexts, type Texts } from './load-config.ts';
import type { ScrapedTarget } from './running-target.ts';
import { openSource } from './sources.ts';

export interface ConfigTargets {
  dropped(): DroppedTarget[];
  /** The first reason why samples may be missing, or ''. */
  problem(): string;
  /** One text for each object of Kubernetes that has a problem. */
  objectProblems(): readonly string[];
  externalLabels(): TargetLabels;
  reload(): void;
  stop(): void;
}

type ConfigTarget = ScrapedTarget & Pick<JobTarget, 'urlHash'>;

interface RunningSource {
  readonly isLocal: boolean | undefined;
  readonly stopping: AbortController;
  /** Null before its first answer. */
  found: Found | null;
}

interface RunningJob {
  readonly job: Job;
  readonly access: HttpAccess;
  readonly sources: readonly RunningSource[];
  readonly relabelled: Relabelled;
  /** The answers of the sources from which `result` was made; null if it is that of the job's former settings. */
  inputs: readonly (Found | null)[] | null;
  result: Omit<JobTargets, 'targets'> & { readonly targets: readonly ConfigTarget[] };
}

const { filesEveryMs, settleMs } = limits.scrape;
/** By the labels of a target, so that it keeps its connection when others come and go. */
const pools = new WeakMap<TargetLabels, { readonly idleMs: number }>();

/** Returns a function that runs `task`. A call during a run leads to one more run after it. */
function serially(task: () => Promise<void>, failed: (error: unknown) => void): () => void {
  let [isWaiting, last] = [false, Promise.resolve()];
  return () => {
    if (isWaiting) return;
    isWaiting = true;
    last = last
      .then(() => {
        isWaiting = false;
        return task();
      })
      .catch(failed);
  };
}

/** A template that fails leaves an empty file. That is valid, but nobody has asked to end its jobs. */
const emptied = (texts: Texts, good: Config | null) =>
  texts
    .filter(
      ([file, text]) =>
        typeof text === 'string' && text.trim() === '' && good?.jobs.some(({ place }) => place.file === file),
    )
    .map(([file]) => ({
      file,
      line: 1,
      message: 'the file is empty; write "scrape_configs: []" to end its scrape jobs',
    }));

function scraped({ job, access }: RunningJob, { secretUrl, ...target }: JobTarget, count: number): ConfigTarget {
  const { timeoutMs } = target;
  const headers = {
    accept: job.accept,
    'accept-encoding': job.acceptsGzip ? 'gzip' : 'identity',
    'x-prometheus-scrape-timeout-seconds': String(timeoutMs / 1000),
  };
  // A new connection for each scrape would cost more than its page, most of all with TLS.
  const idleMs = Math.min(2 * target.intervalMs, limits.scrape.idleMaxMs);
  const pool = cached(pools, target.labels, () => ({ idleMs }));
  const limit = job.limits['target_limit'] || Infinity;
  function read(_: unknown, signal: AbortSignal, decode?: Decode): AsyncIterable<string> {
    if (count > limit) throw new Error(`target_limit exceeded: ${count} is more than ${limit}`);
    return access(secretUrl, signal, { timeoutMs, headers, pool, decode });
  }
  const readProtobuf: ScrapedTarget['readProtobuf'] = (signal, waitMs, decode) =>
    access(secretUrl, signal, { timeoutMs: waitMs, headers: { ...headers, accept: job.secondAccept }, pool, decode });
  return { ...target, rules: job.rules, read, readProtobuf: job.secondAccept === '' ? undefined : readProtobuf };
}

/** Keeps a source running for each setting of the jobs. @param changed is called when a source has a new answer. */
function createJobs(ports: ConfigPorts, changed: () => void) {
  let sources = new Map<string, RunningSource>();
  let jobs: readonly RunningJob[] = [];

  function use(wanted: readonly Job[]): void {
    const [before, former] = [sources, new Map(jobs.map((one) => [one.job.name, one]))];
    sources = new Map();
    jobs = wanted.map((job) => {
      const own = job.sources.map((settings) => {
        const key = JSON.stringify(settings);
        const source = sources.get(key) ?? before.get(key) ?? start(settings);
        sources.set(key, source);
        return source;
      });
      const earlier = former.get(job.name);
      if (earlier?.job.fingerprint === job.fingerprint && earlier.job.yields === job.yields) return earlier;
      const result = earlier?.result ?? { targets: [], dropped: [], problems: [] };
      const access = createHttpAccess(job.http, ports);
      return { job, access, sources: own, relabelled: new WeakMap(), inputs: null, result };
    });
    for (const [key, { stopping }] of before) if (!sources.has(key)) stopping.abort();
  }

  function start(settings: Job['sources'][number]): RunningSource {
    const source = openSource(settings, ports);
    const running: RunningSource = { isLocal: source.isLocal, stopping: new AbortController(), found: null };
    source.watch((found) => {
      running.found = found;
      changed();
    }, running.stopping.signal);
    return running;
  }

  async function relabel(signal: AbortSignal): Promise<void> {
    for (const one of jobs) {
      const inputs = one.sources.map(({ found }) => found);
      if (one.inputs?.every((found, at) => found === inputs[at]) === true) continue;
      if (one.inputs === null && one.result.targets.length > 0 && inputs.includes(null)) continue;
      const found = one.sources.map(({ isLocal }, at) => ({ isLocal, targets: inputs[at]?.targets ?? [] }));
      const work = targetsOfJob(one.job, found, { version: ports.version, md5 }, one.relabelled);
      const result = await runWork(work, ports.clock, signal);
      one.inputs = inputs;
      one.result = { ...result, targets: result.targets.map((target) => scraped(one, target, result.targets.length)) };
    }
  }

  const problems = (): string[] => [
    ...[...sources.values()].flatMap(({ found }) => found?.problem || []),
    ...jobs.flatMap(({ result }) => result.problems),
  ];
  return { use, relabel, problems, results: () => jobs.map(({ job, result }) => ({ job, ...result })) };
}

export function watchConfig(ports: ConfigPorts, changed: (targets: readonly ScrapedTarget[]) => void): ConfigTargets {
  const { clock, path } = ports;
  const stopping = new AbortController();
  const { signal } = stopping;
  const report = createProblemLog('finding targets', ports);
  const failed = (error: unknown) => signal.aborted || ports.warn(`${path}: ${describeError(error)}`);
  let loaded: LoadedConfig | null = null;
  let good: Config | null = null;
  let fileProblems: readonly string[] = [];
  let isAsked = false;
  let repeated: readonly DroppedTarget[] = [];

  const reportProblems = () => report(jobs.problems().slice(0, 5).join('; '));
  const update = serially(async () => {
    // Relabelling may take longer than the problem of a source lasts.
    reportProblems();
    await jobs.relabel(signal);
    if (signal.aborted) return;
    const once = scrapeOnce(jobs.results());
    repeated = once.dropped;
    changed(once.targets);
    reportProblems();
  }, failed);
  const jobs = createJobs(ports, update);
  const cluster = createClusterJobs(ports, (all) => {
    jobs.use(all);
    update();
  });

  function take({ config, findings, texts }: LoadedConfig): void {
    const errors = [...findings.filter(({ kind }) => kind === 'error'), ...emptied(texts, good)];
    if (config === null || errors.length > 0) {
      fileProblems = errors.map(
        (error) => `${findingText(error)}${good === null ? '' : ' (the last good file stays in use)'}`,
      );
      for (const problem of fileProblems.slice(0, 10)) ports.warn(problem);
      return;
    }
    for (const finding of findings) (finding.kind === 'note' ? ports.say : ports.warn)(findingText(finding));
    fileProblems = findings.filter(({ kind, isInJob }) => kind === 'unsupported' && isInJob).map(findingText);
    ports.say(`${path} has ${countText(config.jobs.length, 'scrape job')}`);
    good = config;
    cluster.use(config);
  }

  const check = serially(async () => {
    const isSettled = loaded === null || isAsked;
    isAsked = false;
    const seen = isSettled ? '' : JSON.stringify(await readTexts(ports, loaded?.config?.jobFiles ?? []));
    if (seen === JSON.stringify(loaded?.texts)) return;
    // Half of a file may be valid, and would end the targets of the other half.
    if (!isSettled) await sleep(clock, settleMs);
    const next = await loadConfig(ports);
    if (signal.aborted) return;
    if (!isSettled && JSON.stringify(await readTexts(ports, loaded?.config?.jobFiles ?? [])) !== seen) return;
    loaded = next;
    if (!signal.aborted) take(next);
  }, failed);
  const timer = repeat(clock, filesEveryMs, check);
  check();

  return {
    dropped: () => [...repeated, ...jobs.results().flatMap(({ dropped }) => dropped)],
    problem() {
      const [first = '', ...others] = [...fileProblems, ...jobs.problems()];
      return others.length === 0 ? first : `${first} (and ${countText(others.length, 'more problem')})`;
    },
    objectProblems: () => cluster.problems(),
    externalLabels: () => good?.externalLabels ?? {},
    reload() {
      isAsked = true;
      check();
    },
    stop() {
      stopping.abort();
      timer.cancel();
      cluster.use(null);
    },
  };
}
