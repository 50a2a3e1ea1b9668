// Remembers the agent's name in its directory, and tells the brokers when it starts under another one (features/names/rename-intake.ts).
//
// Each name has a secret key, and the brokers know its hash. So the directory can prove its former name, even with a token for only the new one.
import { createHash } from 'node:crypto';
import { hasCode } from '../../core/base/errors.ts';
import type { HostId, Millis } from '../../core/base/ids.ts';
import { instanceName } from '../../core/base/instances.ts';
import { isObject } from '../../core/base/is-object.ts';
import { tryJson } from '../../core/base/text/loose-json.ts';
import { createProblemLog } from '../../streams/problem-log.ts';
import { poll } from '../../streams/time/poll.ts';
import type { MonitorClient } from '../base/api/monitor-client.ts';
import { type AnyBrokerPorts, createAnyBroker } from './link/any-broker.ts';
import type { ReporterPorts } from './link/broker-link.ts';
import { ANY_BOOT, type CounterFile } from './watch/host/counter-file.ts';

export interface OwnNamePorts
  extends AnyBrokerPorts<Pick<MonitorClient, 'renameHost'>>,
    Pick<ReporterPorts, 'clock' | 'say' | 'warn'> {
  readonly hostId: HostId;
  readonly file: CounterFile;
  /** Returns a text that nobody can guess. */
  readonly newKey: () => string;
  /** The last change of the directory before this start; 0 if it is new. Release 0.7.0 saved no name, so the brokers go by this time. */
  readonly lastUsedMs: Millis;
  /** The text of /etc/machine-id, if there is one. A directory that another machine has used under another name is a copy. */
  readonly machineId?: string | undefined;
}

export interface OwnName {
  readonly directoryId: string;
  /** False while the brokers decide whether this is a renamed host or a clone. Whose local names it writes depends on that. */
  isSettled(): boolean;
  stop(): void;
}

interface Saved {
  readonly name: string;
  readonly key: string;
  readonly machineId?: string;
  /** The earlier names that the brokers have not heard of yet. */
  readonly former: readonly { readonly formerId: string; readonly formerKey: string; readonly leftMs: Millis }[];
}

const FORMER_MAX = 10;
const RETRY_MS: Millis = 1_000;
const REFUSED_RETRY_MS: Millis = 60_000;
const DEADLINE_MS: Millis = 10_000;

export const directoryIdOf = (key: string): string => createHash('sha256').update(key).digest('hex').slice(0, 32);

function savedAtStart({ hostId, file, newKey, lastUsedMs, machineId = '', clock }: OwnNamePorts): Saved {
  const found = tryJson(file.load(ANY_BOOT));
  const isWhole = isObject(found) && typeof found['key'] === 'string' && Array.isArray(found['former']);
  const before = isWhole ? (found as unknown as Saved) : null;
  function save(saved: Saved): Saved {
    file.save(ANY_BOOT, JSON.stringify(saved));
    return saved;
  }
  if (before?.name === hostId) return before.machineId === machineId ? before : save({ ...before, machineId });
  const isCopy = Boolean(before?.machineId && machineId && before.machineId !== machineId);
  const left = before
    ? [...before.former, { formerId: before.name, formerKey: before.key, leftMs: Math.round(clock.now()) }]
    : [{ formerId: '', formerKey: '', leftMs: Math.round(lastUsedMs) }];
  const former = left.filter(({ formerId, leftMs }) => formerId !== hostId && leftMs > 0).slice(-FORMER_MAX);
  // A new key, so that the clones of one directory cannot speak for each other.
  return save({ name: hostId, key: newKey(), machineId, former: isCopy ? [] : former });
}

export function keepOwnName(ports: OwnNamePorts): OwnName {
  const { hostId, file, clock } = ports;
  const anyBroker = createAnyBroker(ports);
  const report = createProblemLog('renaming this host', ports);
  let saved = savedAtStart(ports);
  let isRefused = false;

  async function tell(former: Saved['former'][number]): Promise<void> {
    const name = instanceName(former.formerId);
    try {
      const { isRenamed, refusal } = await anyBroker((client) =>
        client.renameHost({ hostId, ...former }, { deadlineMs: DEADLINE_MS }),
      );
      if (isRenamed && name !== '') ports.say(`this host was called ${name}; its earlier samples stay under that name`);
      if (refusal) ports.warn(refusal);
    } catch (error) {
      if (hasCode(error, 'PERMISSION_DENIED'))
        report(
          `its token does not allow the name ${hostId}. Make one with "Add a host", or keep the former name with --host-id ${name || 'NAME'}`,
        );
      throw error;
    }
    saved = { ...saved, former: saved.former.slice(1) };
    file.save(ANY_BOOT, JSON.stringify(saved));
  }

  async function tellAll(): Promise<Millis> {
    try {
      for (const former of saved.former) await tell(former);
      polling.stop();
    } catch (error) {
      // Older brokers refuse the call, and take local names as they come.
      isRefused = !hasCode(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED', 'ABORTED');
    }
    return isRefused ? REFUSED_RETRY_MS : RETRY_MS;
  }

  const polling = poll(clock, { first: RETRY_MS, pauseMs: (ms) => ms }, tellAll);
  return {
    directoryId: directoryIdOf(saved.key),
    isSettled: () => saved.former.length === 0 || isRefused,
    stop: polling.stop,
  };
}
