// `vedette engine-relay`: the service through which an installed agent asks Docker or Podman (transports/containers/relay.ts).
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { askEngine } from '../../../actors/transports/containers/docker-engine.ts';
import { ENGINE_SOCKETS, LOGS_RELAY_SOCKET, relaySocket } from '../../../actors/transports/containers/find-engine.ts';
import { serveRelay } from '../../../actors/transports/containers/relay.ts';
import { RUNTIMES } from '../../../core/host/containers/container.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import type { Command } from '../../common/flags.ts';
import { say } from '../../common/process/log.ts';
import { allowedLogs, logsFlag } from './logs.ts';
import { stopSignal } from '../../common/process/process.ts';
import { keepHeapSmall } from './small-heap.ts';
import { SUMMARIES } from '../../summaries.ts';

export const engineRelayCommand: Command = {
  name: 'engine-relay',
  summary: SUMMARIES['engine-relay'],
  words: RUNTIMES.join('|'),
  flags: {
    journal: { help: 'also pass on the last log lines of containers' },
    logs: { ...logsFlag, help: 'also pass on the logs of the containers that match this glob; can be repeated' },
    'count-logs': { help: "pass on Docker's logs to `vedette count-logs`, at a socket that the agent cannot reach" },
  },
  async run(values) {
    const runtime = RUNTIMES.find((one) => one === values.words.join(' '));
    if (runtime === undefined) throw invalidArgument('words', `say which engine: ${RUNTIMES.join(' or ')}`);
    const engine = askEngine(ENGINE_SOCKETS[runtime], '');
    const servers = [await serveRelay(engine, relaySocket(runtime), values.switch('journal'), allowedLogs(values))];
    if (runtime === 'docker' && values.switch('count-logs')) {
      mkdirSync(dirname(LOGS_RELAY_SOCKET), { recursive: true, mode: 0o700 });
      servers.push(await serveRelay(engine, LOGS_RELAY_SOCKET, false, ['*']));
    }
    keepHeapSmall(createRealClock());
    say(`the relay of ${runtime} is ready at ${relaySocket(runtime)}`);
    await stopSignal();
    for (const server of servers) server.close().closeAllConnections();
    return 0;
  },
};
