// Watches the PrometheusRules in some namespaces of Kubernetes, and keeps their rules stored.
//
//   watches ─▶ every second: a change, or time for a comparison? ─▶ brokers (cluster-rules.ts)
//                                                problems ─▶ the log, the page Targets, and `rule-failing`
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { poll } from '../../../streams/time/poll.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { ownServer } from '../../agent/watch/kubernetes/own-node.ts';
import { watchObjects } from '../../agent/watch/kubernetes/watch.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { ConfigPorts } from '../../agent/watch/scrape/config-ports.ts';
import type { AskBrokers } from '../../base/api/table/json.ts';
import { applyRuleObjects, readRuleObject } from './cluster-rules.ts';

const { gatherMs, rulesCompareMs, pauseMaxMs } = limits.kubernetes;

interface FollowerPorts extends Pick<ConfigPorts, 'clock' | 'say' | 'warn' | 'fetchPage' | 'files' | 'environment'> {
  findBrokers(): Promise<AskBrokers>;
  /** Shows these problems on the page Targets. */
  show(problems: readonly string[]): Promise<void>;
}

/** Runs until the signal is aborted. @param everyMs the interval of recording rules whose group has none. */
export function followCluster(
  ports: FollowerPorts,
  namespaces: readonly string[],
  everyMs: number,
  signal: AbortSignal,
): void {
  const { clock, say, warn } = ports;
  const report = createProblemLog('storing rules', ports);
  let dueAt = 0;
  let refused: readonly string[] = [];
  let failure = { text: '', since: Infinity };
  let logged: readonly string[] = [];

  const watches = [...new Set(namespaces)].map((namespace) => {
    const query = {
      server: ownServer(ports.environment),
      kind: 'prometheusrule',
      namespace,
      selector: undefined,
    } as const;
    const watched = watchObjects(
      ports,
      query,
      (one) => readRuleObject(one, everyMs),
      () => (dueAt = 0),
      signal,
    );
    return { namespace, watched };
  });
  const objects = () => watches.flatMap(({ watched }) => [...(watched.objects?.values() ?? [])]);

  async function apply(): Promise<void> {
    dueAt = clock.monotonic() + rulesCompareMs;
    try {
      const ask = await ports.findBrokers();
      const unread = watches.flatMap(({ namespace, watched }) => (watched.objects === null ? namespace : []));
      refused = await applyRuleObjects(ask, objects(), unread, say);
      failure = { text: '', since: Infinity };
    } catch (error) {
      failure = { text: describeError(error), since: Math.min(failure.since, clock.monotonic()) };
      dueAt = Math.min(dueAt, clock.monotonic() + Math.min(pauseMaxMs, clock.monotonic() - failure.since));
    }
    report(failure.text);
  }

  async function tell(): Promise<void> {
    const ofObjects = [...watches.map(({ watched }) => watched), ...objects()].flatMap(({ problem }) => problem || []);
    const problems = [...ofObjects, ...refused];
    for (const problem of problems) if (!logged.includes(problem)) warn(problem);
    logged = problems;
    const isLasting = clock.monotonic() - failure.since >= LASTING_MS;
    await ports.show(isLasting ? [`No PrometheusRule is applied: ${failure.text}`, ...problems] : problems);
  }

  say(`following the PrometheusRules of ${namespaces.join(', ') || 'no namespace'}`);
  const applyIfDue = async () => clock.monotonic() >= dueAt && apply();
  whenAborted(signal, poll(clock, { pauseMs: () => gatherMs, first: 'now' }, applyIfDue).stop);
  whenAborted(signal, poll(clock, { pauseMs: () => limits.targets.syncMs, first: 'now' }, tell).stop);
}
