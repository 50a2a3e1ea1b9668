// `vedette alerts follow`: keeps the rules of the PrometheusRules in some namespaces stored. It is no part of the agent, so that an
// agent's token never writes rules.
import { followCluster } from '../../../actors/features/provisioning/follow-cluster.ts';
import { fetchPage } from '../../../actors/transports/fetch-page.ts';
import { createMonitorClients } from '../../../actors/transports/grpc/grpc-client.ts';
import { nodeConfigFiles } from '../../../actors/transports/scrape-world.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { FOLLOWER_HOST } from '../../../core/host/kubernetes/rule-source.ts';
import { joinProblems } from '../../../core/host/scrape-targets/problem-lines.ts';
import { parseAddresses, parseDuration } from '../../../core/base/text/units.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { adminCredentialsOf } from '../../common/connect.ts';
import type { Values } from '../../common/flags.ts';
import { say, warn } from '../../common/process/log.ts';
import { randomName, stopSignal } from '../../common/process/process.ts';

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
  const ports = {
    clock: createRealClock(),
    say,
    warn,
    fetchPage,
    files: nodeConfigFiles,
    environment: process.env,
    findBrokers: () => findBrokers(values, credentials),
    show: createReporter(values),
  };
  const stopping = new AbortController();
  const stopped = stopSignal();
  followCluster(ports, namespaces, everyMs, stopping.signal);
  await stopped;
  stopping.abort();
  return 0;
}
