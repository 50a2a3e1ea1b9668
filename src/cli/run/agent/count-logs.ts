// `vedette count-logs`: the part of an agent that reads logs (agent/log-counts). Its unit is in install/relays.ts.
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import type { Engine } from '../../../actors/agent/watch/containers/engine.ts';
import { countLogs, type Report } from '../../../actors/agent/watch/log-counts/count-logs.ts';
import {
  ENGINE_SOCKETS,
  findEngine,
  LOGS_RELAY_SOCKET,
  relaySocket,
} from '../../../actors/transports/containers/find-engine.ts';
import { createJournalFollower } from '../../../actors/transports/host/journalctl.ts';
import { limits } from '../../../core/base/limits.ts';
import { createFailureCounter } from '../../../core/host/log-failures/failure-counter.ts';
import { createRequestCounter } from '../../../core/host/sites/request-counter.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { type Command, isOn } from '../../common/flags.ts';
import { jsonLine } from '../../common/print/printable.ts';
import { fail, randomName, stopSignal } from '../../common/process/process.ts';
import { keepHeapSmall } from './small-heap.ts';
import { LOG_COUNTS_FILE } from '../../install/paths.ts';
import { SUMMARIES } from '../../summaries.ts';
import { replaceNodeFile } from '../../../actors/base/stores/disk/replace-node-file.ts';

async function findRelay(): Promise<Engine | null> {
  if (!existsSync(relaySocket('docker'))) return null;
  const { askRelay } = await import('../../../actors/transports/containers/relay.ts');
  return askRelay(LOGS_RELAY_SOCKET, ENGINE_SOCKETS.docker);
}

function publish(report: Report, path: string | undefined): void {
  if (path === undefined) {
    // A reader that is behind loses nothing, because counts only grow.
    if (!process.stdout.writableNeedDrain) process.stdout.write(jsonLine(report));
    return;
  }
  try {
    replaceNodeFile(path, JSON.stringify(report), { permissions: 0o640, isDurable: false });
  } catch (error) {
    fail(error);
  }
}

export const countLogsCommand: Command = {
  name: 'count-logs',
  summary: SUMMARIES['count-logs'],
  flags: {
    to: { value: 'FILE', help: 'keep the totals in this file (default: print them as lines of JSON)' },
    journal: { help: 'also pass on the text of lines about failures, and the first word of paths that fail' },
    containers: { value: 'on|off', default: 'on', help: 'read the logs of the containers of Docker and Podman' },
    'host-root': { value: 'DIR', help: 'in a container: read the logs of the host, whose / is at this directory' },
  },
  async run(values) {
    const clock = createRealClock();
    const path = values.optional('to');
    const root = values.optional('host-root') ?? '';
    const hasContainers = isOn(values, 'containers');
    const findDocker = path === LOG_COUNTS_FILE ? findRelay : () => findEngine('docker', root, process.env);
    const counting = countLogs({
      clock,
      root,
      hasContainers,
      run: randomName(),
      hostname: hostname(),
      ownUid: process.getuid?.(),
      requests: createRequestCounter({ withText: values.switch('journal') }),
      failures: createFailureCounter({ withText: values.switch('journal') }),
      follow: existsSync(`${root}/run/systemd/journal`) ? createJournalFollower() : null,
      findDocker: hasContainers ? findDocker : async () => null,
      timeout: () => AbortSignal.timeout(limits.containers.answerMs),
      publish: (report) => publish(report, path),
    });
    process.once('exit', counting.stop);
    keepHeapSmall(clock);
    await Promise.race([stopSignal(), new Promise((readerHasGone) => process.stdout.once('error', readerHasGone))]);
    return 0;
  },
};
