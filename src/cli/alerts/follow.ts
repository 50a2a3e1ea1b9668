// `vedette alerts follow`: keeps the rules of the PrometheusRules in some namespaces stored. It is no part of the agent, so that an
// agent's token never writes rules.
//
//   watches ─▶ every second: a change, or time for a comparison? ─▶ brokers (cluster-rules.ts)
//                                                problems ─▶ the log, the page Targets, and `rule-failing`
import { watchObjects } from '../../actors/agent/kubernetes/watch.ts';
import { ownServer } from '../../actors/agent/kubernetes/own-node.ts';
import { createProblemLog, LASTING_MS } from '../../actors/agent/problem-log.ts';
import { fetchPage } from '../../actors/transports/fetch-page.ts';
import { createMonitorClients } from '../../actors/transports/grpc/grpc-client.ts';
import { nodeConfigFiles } from '../../actors/transports/scrape-world.ts';
import { describeError, invalidArgument } from '../../core/errors.ts';
import { FOLLOWER_HOST } from '../../core/kubernetes/rule-source.ts';
import { limits } from '../../core/limits.ts';
import { joinProblems } from '../../core/scrape-targets/problem-lines.ts';
import { parseAddresses, parseDuration } from '../../core/units.ts';
import { createRealClock } from '../../streams/real-clock.ts';
import { sleep } from '../../streams/sleep.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { adminCredentialsOf } from '../common/connect.ts';
import type { Values } from '../common/flags.ts';
import { say, warn } from '../common/log.ts';
import { randomName, stopSignal } from '../common/process.ts';
import { applyRuleObjects, readRuleObject } from './cluster-rules.ts';

const { gatherMs, rulesCompareMs, pauseMaxMs } = limits.kubernetes;

/** Returns a function that shows these problems on Targets, until this process falls silent. */
function createReporter(values: Values): (problems: readonly string[]) => Promise<void> {
  const clients = createMonitorClients(adminCredentialsOf(values));
  const addresses = parseAddresses(values.text('brokers'), 'brokers');
  const agentId = randomName();
  let sequence = 0;
  return async (problems) => {
    const call = { hostId: FOLLOWER_HOST, agentId, sequence: ++sequence, problem: joinProblems('', problems) };
    for (const address of addresses)
      try {
        return void (await clients.get(address).syncTargets(call));
      } catch {
        // The log has the problems, and says if the brokers cannot be reached.
      }
  };
}

export async function follow(values: Values, namespaces: readonly string[]): Promise<number> {
  const wrong = namespaces.find((name) => !/^[a-z\d-]{1,63}$/.test(name));
  if (wrong !== undefined)
    throw invalidArgument('words', `${JSON.stringify(wrong)} is no namespace: its name has only a-z, 0-9 and -`);
  if (namespaces.length === 0 && !values.switch('prune'))
    throw invalidArgument('words', 'vedette alerts follow takes namespaces; with only --prune, it deletes their rules');
  const everyMs = parseDuration(values.text('evaluation-interval'), 'evaluation-interval');
  const credentials = adminCredentialsOf(values);
  const show = createReporter(values);
  const clock = createRealClock();
  const ports = { clock, warn, fetchPage, files: nodeConfigFiles, environment: process.env };
  const report = createProblemLog('storing rules', ports);
  const stopping = new AbortController();
  const { signal } = stopping;
  let dueAt = 0;
  let refused: readonly string[] = [];
  let failure = { text: '', since: Infinity };
  let logged: readonly string[] = [];

  const watches = [...new Set(namespaces)].map((namespace) => {
    const query = { server: ownServer(process.env), kind: 'prometheusrule', namespace, selector: undefined } as const;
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
      const ask = await findBrokers(values, credentials);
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
    await show(isLasting ? [`No PrometheusRule is applied: ${failure.text}`, ...problems] : problems);
  }

  async function every(ms: number, task: () => Promise<void> | false): Promise<never> {
    for (; ; await sleep(clock, ms)) await task();
  }

  say(`following the PrometheusRules of ${namespaces.join(', ') || 'no namespace'}`);
  await Promise.race([
    stopSignal(),
    every(gatherMs, () => clock.monotonic() >= dueAt && apply()),
    every(limits.targets.syncMs, tell),
  ]);
  stopping.abort();
  return 0;
}
