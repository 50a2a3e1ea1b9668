// Takes the wrapping of the journal, syslog, Docker and Podman off each line, and offers it to the counters.
//
// Invariant: the requests that a server sends to syslog are counted in one place. That is the journal if it has them, or else one file.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import { cached } from '../../../../core/base/cached.ts';
import { containerOfEntry } from '../../../../core/host/containers/claimed-name.ts';
import { lastingName } from '../../../../core/host/containers/container.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { logCounts } from '../../../../core/base/limits/log-counts.ts';
import { systemd } from '../../../../core/base/limits/systemd.ts';
import type { LineCounter, LogSource } from '../../../../core/host/log-counts.ts';
import { lastingUnit } from '../../../../core/host/programs/units.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { FAILED_MESSAGE } from '../units/crashes.ts';
import { WEB_SERVERS } from './find-files.ts';
import type { FileBatch } from './follow-files.ts';
import type { Entry } from './follow-journal.ts';

export interface OfferPorts {
  readonly clock: Clock;
  readonly hostname: string;
  /** Besides root, the user whose names of containers are believed. */
  readonly ownUid?: number | undefined;
  readonly requests: LineCounter<unknown>;
  readonly failures: LineCounter<unknown>;
}

const { roundLinesMax, lineLengthMax, filesMax, searchEveryMs } = logCounts;
const JOURNAL = 'the journal';
/** In the foreground of a unit, these repeat the output of containers. */
const ENGINE_CLIENTS: readonly unknown[] = ['docker', 'docker-compose', 'podman'];
const SYSLOG_LINE = /^(?:\w{3} [ \d]\d )?\S+ (\S+) ([\w-]+)(?:\[\d+\])?: (.*)/;

/** A program may log a 5xx and its cause in one line of fields. Caddy gives each 5xx the level of an error, but no cause. */
const namesItsError = (text: string): boolean =>
  /[" ]status(?:_?code)?"?[=:] ?"?5\d\d/i.test(text) &&
  /[" =](?:err|error|exception|fatal)[" =]/i.test(text) &&
  !text.includes('"resp_headers"');

function textOfDocker(json: string): string {
  try {
    return String(JSON.parse(json).log ?? '');
  } catch {
    return '';
  }
}

/** In V8, a part of a string keeps the whole one in memory, which here is a batch. */
const copyOf = (text: string): string => ` ${text}`.slice(1);

const UNWRAP = {
  plain: (line: string) => line,
  docker: textOfDocker,
  podman: (line: string) => line.replace(/^\S+ std(?:out|err) [FP] /, ''),
};

export function offerLines({ clock, hostname, ownUid, requests, failures }: OfferPorts) {
  const sources = new BoundedMap<string, LogSource>(4 * filesMax);
  /** By server: where its requests were last counted. */
  const places = new Map<string, { readonly place: string; readonly at: Millis }>();
  /** A syslog server also has the lines of other hosts. */
  const ownNames = [hostname.toLowerCase().split('.')[0], 'localhost', '127', '::1'];
  const tally = { read: 0, skipped: 0, sampled: '', sampledAt: Number.NEGATIVE_INFINITY };
  const reloads: Record<string, Millis> = {};
  /** The time of each unit's last failure, oldest first. */
  const crashes = new Map<string, Millis>();
  let fraction = 0;
  let readMs = clock.now();

  function sourceOf(unit: string, container: string, file: string): LogSource {
    const key = `${unit} ${container} ${file}`;
    const create = () => ({ unit: container === '' ? lastingUnit(unit) : '', container: lastingName(container), file });
    return sources.get(key) ?? cached(sources, copyOf(key), () => structuredClone(create()));
  }

  /** Returns true for a request. */
  function offer(source: LogSource, text: string, priority: number | null, share: number, isCopy = false): boolean {
    if (text === '') return false;
    const weight = Math.max(1, Math.floor(fraction + share));
    fraction = (fraction + share) % 1;
    tally.read++;
    tally.skipped += weight - 1;
    const line = { source, text: copyOf(text.slice(0, lineLengthMax).trimEnd()), priority, weight, readMs };
    const isRequest = requests.take(line);
    if (!isCopy && (!isRequest || namesItsError(line.text))) failures.take(line);
    return isRequest;
  }

  function offerCopy({ file, container }: LogSource, line: string, weight: number): void {
    const [, host = '', server = '', text = ''] = SYSLOG_LINE.exec(line) ?? [];
    if (!WEB_SERVERS.has(server) || !(container || ownNames.includes(host.toLowerCase().split('.')[0]))) return;
    const at = clock.monotonic();
    const last = places.get(container + server);
    if (last !== undefined && last.place !== file && at - last.at < searchEveryMs) return;
    if (offer(sourceOf(`${server}.service`, container, ''), text, null, weight, true))
      places.set(container + server, { place: file, at });
  }

  function noteSample(name: string, weight: number): void {
    if (weight > 1) Object.assign(tally, { sampled: name, sampledAt: clock.monotonic() });
  }

  /** Neither a reload nor a crash with a quick restart leaves another trace. */
  function noteOfSystemd({ UNIT: unit = '', JOB_TYPE, JOB_RESULT, MESSAGE_ID }: Entry): void {
    if (!unit.endsWith('.service')) return;
    if (JOB_TYPE === 'reload' && JOB_RESULT === 'done') reloads[lastingUnit(unit)] = readMs;
    if (MESSAGE_ID !== FAILED_MESSAGE) return;
    crashes.delete(unit);
    crashes.set(unit, readMs);
    for (const [old, atMs] of crashes)
      if (crashes.size > systemd.unitsMax || readMs - atMs > systemd.loopWithinMs) crashes.delete(old);
  }

  return {
    tally,
    reloads,
    crashes,
    sourceOf,
    /** Returns the time that the lines of this round get. */
    beginRound: (): Millis => (readMs = clock.now()),
    /** Returns the number of requests. */
    ofFile({ source, format, texts, weight }: FileBatch): number {
      const sample = texts.slice(-roundLinesMax);
      const share = (weight * texts.length) / sample.length;
      noteSample(source.file || `container ${source.container}`, share);
      let found = 0;
      for (const text of sample)
        if (format === 'syslog') offerCopy(source, text, share);
        else found += Number(offer(source, UNWRAP[format](text), null, share));
      return found;
    },
    /** Returns the containers that have logged. @param hasContainers false leaves out their lines. */
    ofJournal(entries: readonly Entry[], weight: number, hasContainers: boolean): Set<string> {
      const containers = new Set<string>();
      const here = { place: JOURNAL, at: clock.monotonic() };
      noteSample(JOURNAL, weight);
      for (const fields of entries) {
        const container = containerOfEntry(fields['CONTAINER_NAME'] ?? '', fields['_UID'] ?? '', ownUid);
        const unit = fields['_SYSTEMD_UNIT'] ?? '';
        // Only systemd itself logs from this scope.
        if (unit === 'init.scope') noteOfSystemd(fields);
        if (container === '' ? !unit.endsWith('.service') : !hasContainers) continue;
        if (container === '' && ENGINE_CLIENTS.includes(fields['_COMM'])) continue;
        const source = sourceOf(unit, container, '');
        if (container !== '') containers.add(source.container);
        // The engines make an error of all that a container writes to stderr.
        const priority = container === '' ? Number(fields['PRIORITY'] ?? 6) : null;
        const program = fields['SYSLOG_IDENTIFIER'] ?? '';
        if (offer(source, fields['MESSAGE'] ?? '', priority, weight) && WEB_SERVERS.has(program))
          places.set(program, here);
      }
      return containers;
    },
  };
}
