// The sources of targets. A new kind needs its settings (core/scrape-targets/source-settings.ts), and a case in `openSource`.
import { describeError } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { type Finding, findingText } from '../../../core/scrape-targets/config-fields.ts';
import { targetOfRecord, targetsOfDocker, targetsOfGroups } from '../../../core/scrape-targets/found-targets.ts';
import { isLoopbackUrl } from '../../../core/scrape-targets/http-settings.ts';
import type { DockerSettings, SourceSettings } from '../../../core/scrape-targets/source-settings.ts';
import type { TargetLabels } from '../../../core/scrape-targets/target-state.ts';
import { hideSecrets } from '../../../core/secrets.ts';
import type { Clock, Timer } from '../../../streams/clock.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import type { ConfigFiles, ConfigPorts, Found } from './config-ports.ts';
import { createHttpAccess, readJson } from './http-access.ts';
import { parseText, readMatching, type Texts } from './load-config.ts';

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
      let timer: Timer | undefined;
      async function poll(): Promise<void> {
        const next = await read(signal).catch((error: unknown) => ({
          targets: last?.targets ?? [],
          problem: hideSecrets(`${name}: ${describeError(error)}`),
        }));
        if (signal.aborted) return;
        // After a failure, a source with a long interval must not leave its targets unscraped for that long.
        timer = clock.after(next.problem === '' ? everyMs : Math.min(everyMs, 30_000), () => void poll());
        if (next !== last && JSON.stringify(next) !== JSON.stringify(last)) found(next);
        last = next;
      }
      whenAborted(signal, () => timer?.cancel());
      void poll();
    },
  };
}

/** @throws an error with the file and the line. */
function targetsOfFile(text: Texts[number]): TargetLabels[] {
  const [path, content] = text;
  const findings: Finding[] = [];
  // A program that writes a file begins by emptying it.
  if (typeof content === 'string' && content.trim() === '' && /\.json$/i.test(path))
    throw new Error(`${path} is empty; write [] for no targets`);
  try {
    return targetsOfGroups(path, { content: JSON.parse(content as string), lineOf: () => 1 });
  } catch {
    // The parser of YAML is much slower. It also reads JSON, and knows the line of a mistake.
    const document = parseText(text, findings);
    if (document === null) throw new Error(findings.map(findingText).join());
    return targetsOfGroups(path, document);
  }
}

/** Returns a function that reads the files. A broken file keeps its last targets, and costs no other file. */
export function fileReader(pattern: string, files: ConfigFiles): () => Promise<Found> {
  let known = new Map<string, Found & { readonly text: Texts[number][1] }>();
  let last: Found | null = null;
  return async () => {
    const texts = await readMatching([pattern], files);
    if (last !== null && texts.length === known.size && texts.every(([path, text]) => known.get(path)?.text === text))
      return last;
    const before = known;
    known = new Map();
    for (const [path, text] of texts) {
      const earlier = before.get(path);
      try {
        const read = () => targetsOfFile([path, text]).map((labels) => ({ ...labels, __meta_filepath: path }));
        known.set(path, earlier?.text === text ? earlier : { text, targets: read(), problem: '' });
      } catch (error) {
        // The directory itself cannot be read, so nobody knows which files are gone.
        if (path === pattern) for (const [other, found] of before) known.set(other, found);
        known.set(path, { text, targets: earlier?.targets ?? [], problem: describeError(error) });
      }
    }
    const all = [...known.values()];
    last = {
      targets: all.flatMap(({ targets }) => targets),
      problem: all.find(({ problem }) => problem)?.problem ?? '',
    };
    return last;
  };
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
      targets: targetsOfDocker(settings, await ask(`/containers/json${query}`), await ask('/networks')),
      problem: '',
    };
  });
  return { ...source, isLocal: isLoopbackUrl(base) };
}

export function openSource(settings: SourceSettings, ports: ConfigPorts): TargetSource {
  const { clock } = ports;
  switch (settings.kind) {
    case 'static':
      return { watch: (found) => found({ targets: settings.targets, problem: '' }) };
    case 'file':
      return polling(clock, settings.pattern, limits.scrape.filesEveryMs, fileReader(settings.pattern, ports.files));
    case 'http': {
      const { url, everyMs } = settings;
      const access = createHttpAccess(settings.http, ports);
      const headers = { accept: 'application/json', 'x-prometheus-refresh-interval-seconds': String(everyMs / 1000) };
      return polling(clock, `http_sd ${url}`, everyMs, async (signal) => {
        const content = await readJson(access(url, signal, { timeoutMs: everyMs, headers }));
        const targets = targetsOfGroups('the answer', { content, lineOf: () => 1 });
        return { targets: targets.map((labels) => ({ ...labels, __meta_url: url })), problem: '' };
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
