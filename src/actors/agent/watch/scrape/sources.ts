// The sources of targets. A new kind needs its settings (core/host/scrape-targets/source-settings.ts), and a case in `openSource`.
import { isDeepStrictEqual } from 'node:util';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import {
  groupsIn,
  targetOfRecord,
  targetsOfDocker,
  targetsOfGroups,
} from '../../../../core/host/scrape-targets/found-targets.ts';
import { isLoopbackUrl } from '../../../../core/host/scrape-targets/http-settings.ts';
import type { DockerSettings, Group, SourceSettings } from '../../../../core/host/scrape-targets/source-settings.ts';
import { withinSize } from '../../../../core/host/scrape-targets/target-size.ts';
import { hideSecrets, quotedAddress } from '../../../../core/base/net/secrets.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { poll } from '../../../../streams/time/poll.ts';
import { runWork, whenAborted } from '../../../../streams/run-work.ts';
import type { ConfigPorts, Found } from './config-ports.ts';
import { createHttpAccess, readJson } from './http-access.ts';
import { fileReader } from './target-files.ts';

export interface TargetSource {
  /** True if only this host can reach its targets. */
  readonly isLocal?: boolean;
  /** Calls `found` with its first answer, and then whenever that changes, until the signal is aborted. */
  watch(found: (found: Found) => void, signal: AbortSignal): void;
}

/** @param read may throw. @param name the source in messages. */
function polling(
  clock: Clock,
  name: string,
  everyMs: Millis,
  read: (signal: AbortSignal) => Promise<Found>,
): TargetSource {
  return {
    watch(found, signal) {
      let last: Found | null = null;
      // After a failure, a source with a long interval must not leave its targets unscraped for that long.
      const pauseMs = (): Millis => (last?.problem === '' ? everyMs : Math.min(everyMs, 30_000));
      const { stop } = poll(clock, { pauseMs, first: 'now' }, async () => {
        const next = await read(signal).catch((error: unknown) => ({
          targets: last?.targets ?? [],
          problem: hideSecrets(`${name}: ${describeError(error)}`),
        }));
        if (signal.aborted) return;
        if (!isDeepStrictEqual(next, last)) found(next);
        last = next;
      });
      whenAborted(signal, stop);
    },
  };
}

export function foundInGroup(group: Group): Found {
  try {
    return { targets: withinSize(targetsOfGroups([group])), problem: '' };
  } catch (error) {
    const first = quotedAddress(group.addresses[0] ?? '');
    return { targets: [], problem: `the item of static_configs with ${first}: ${describeError(error)}` };
  }
}

function dockerSource(settings: DockerSettings, ports: ConfigPorts): TargetSource {
  const { host, everyMs, filters } = settings;
  const socketPath = host.startsWith('unix://') ? host.slice('unix://'.length) : undefined;
  const base = socketPath === undefined ? host.replace(/\/$/, '') : 'http://localhost';
  const access = createHttpAccess(settings.http, ports);
  const options = { socketPath, timeoutMs: everyMs, headers: { accept: 'application/json' } };
  const query = Object.keys(filters).length === 0 ? '' : `?filters=${encodeURIComponent(JSON.stringify(filters))}`;
  const source = polling(ports.clock, `docker_sd ${host}`, everyMs, async (signal) => {
    const ask = (path: string) => readJson(access(base + path, signal, options));
    return {
      targets: withinSize(targetsOfDocker(settings, await ask(`/containers/json${query}`), await ask('/networks'))),
      problem: '',
    };
  });
  return { ...source, isLocal: isLoopbackUrl(base) };
}

export function openSource(settings: SourceSettings, ports: ConfigPorts): TargetSource {
  const { clock } = ports;
  switch (settings.kind) {
    case 'static':
      return { watch: (found) => found(foundInGroup(settings.group)) };
    case 'file': {
      const read = fileReader(settings.pattern, ports.files, (work) => runWork(work, clock));
      return polling(clock, settings.pattern, limits.scrape.filesEveryMs, read);
    }
    case 'http': {
      const { url, everyMs } = settings;
      const access = createHttpAccess(settings.http, ports);
      const headers = { accept: 'application/json', 'x-prometheus-refresh-interval-seconds': String(everyMs / 1000) };
      return polling(clock, `http_sd ${url}`, everyMs, async (signal) => {
        const content = await readJson(access(url, signal, { timeoutMs: everyMs, headers }));
        const groups = groupsIn('the answer', { content, lineOf: () => 1 }, true);
        return { targets: withinSize(targetsOfGroups(groups, { __meta_url: url })), problem: '' };
      });
    }
    case 'dns': {
      const { name, type, port, everyMs } = settings;
      return polling(clock, `dns_sd ${name}`, everyMs, async () => {
        const targets = (await ports.resolveDns(name, type)).map((record) => targetOfRecord(name, type, port, record));
        // Servers rotate their records.
        return {
          targets: targets.sort((a, b) => ((a['__address__'] ?? '') < (b['__address__'] ?? '') ? -1 : 1)),
          problem: '',
        };
      });
    }
    case 'kubernetes':
      return {
        watch: (found, signal) =>
          void import('../kubernetes/source.ts')
            .then(({ watchKubernetes }) => watchKubernetes(settings, ports, found, signal))
            .catch((error: unknown) => found({ targets: [], problem: `kubernetes_sd: ${describeError(error)}` })),
      };
    default:
      return dockerSource(settings, ports);
  }
}
