// Makes a target from the labels that a source has found, as Prometheus does.
//
//   found labels + defaults of the job ─▶ discovered labels ─▶ relabelling ─▶ URL, interval and timeout; labels without `__`
import { describeError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { promqlDuration } from '../../data/promql/literals.ts';
import { hideSecrets, quotedAddress, SECRET_NAME } from '../../base/net/secrets.ts';
import { isLoopbackUrl } from './http-settings.ts';
import type { Job } from './job.ts';
import type { Dialect } from './relabel.ts';
import type { DroppedTarget, TargetLabels, TargetState } from './target-state.ts';

export type Target = Pick<
  TargetState,
  'key' | 'job' | 'url' | 'labels' | 'discoveredLabels' | 'isLoopback' | 'intervalMs' | 'timeoutMs'
>;

export interface JobTarget extends Target {
  /** Unlike `url`, it has the secrets among the parameters. */
  readonly secretUrl: string;
  readonly urlHash: string;
}

const PARAM = '__param_';
const UNITS = Object.entries({ y: 31_536e6, w: 6_048e5, d: 864e5, h: 36e5, m: 6e4, s: 1e3, ms: 1 });

/** `1m30s`. Prometheus uses years and weeks only if nothing remains. */
export function durationLabel(whole: Millis): string {
  let [text, left] = ['', whole];
  for (const [unit, size] of UNITS) {
    if (left < size || (size > 864e5 && left % size !== 0)) continue;
    text += `${Math.floor(left / size)}${unit}`;
    left %= size;
  }
  return text;
}

const utf8 = new TextEncoder();
const percent = (text: string): string =>
  Array.from(utf8.encode(text), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('');
const inQuery = (text: string): string => text.replace(/[^\w.~ -]+/g, percent).replaceAll(' ', '+');
const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);

function urlOf(job: Job, address: string, labels: ReadonlyMap<string, string>): string {
  const params = new Map(Object.entries(job.params));
  for (const [label, value] of labels) {
    const name = label.slice(PARAM.length);
    if (label.startsWith(PARAM)) params.set(name, [value, ...(params.get(name)?.slice(1) ?? [])]);
  }
  const query = [...params]
    .sort(byName)
    .flatMap(([name, values]) => values.map((value) => `${inQuery(name)}=${inQuery(value)}`));
  const path = (labels.get('__metrics_path__') ?? '').replace(/[^\w.~$&+,/:;=@-]+/g, percent).replace(/^(?=[^/])/, '/');
  return `${labels.get('__scheme__')}://${address}${path}${query.length > 0 ? '?' : ''}${query.join('&')}`;
}

function withoutSecrets(labels: ReadonlyMap<string, string>): TargetLabels {
  const isSecret = (name: string) => name.startsWith(PARAM) && SECRET_NAME.test(name.slice(PARAM.length));
  return Object.fromEntries(
    [...labels].sort(byName).map(([name, value]) => [name, isSecret(name) ? '…' : hideSecrets(value)]),
  );
}

/** Returns the target, a dropped one, or the reason why these labels give neither. */
export function targetOf(job: Job, found: TargetLabels, { version, md5 }: Dialect): JobTarget | DroppedTarget | string {
  const params = Object.entries(job.params).map(([name, [first = '']]) => [PARAM + name, first] as const);
  const defaults = Object.entries({
    ...{ job: job.name, __scheme__: job.scheme, __metrics_path__: job.path },
    ...{ __scrape_interval__: durationLabel(job.intervalMs), __scrape_timeout__: durationLabel(job.timeoutMs) },
  });
  const given = [...defaults, ...params, ...Object.entries(found), ...(version === 2 ? params : [])];
  const labels = new Map(given.filter(([, value]) => value !== ''));
  const discoveredLabels = withoutSecrets(labels);
  const name = `the target ${quotedAddress(found['__address__'] ?? '')}`;
  try {
    if (!job.relabel(labels)) return { job: job.name, discoveredLabels };
  } catch (error) {
    return `${name}: ${describeError(error)}`;
  }
  let address = labels.get('__address__') ?? '';
  if (version === 2 && /^(?:[^:]+|\[.*\])$/.test(address))
    address += labels.get('__scheme__') === 'https' ? ':443' : ':80';
  if (address === '' || /[/@?#\\\s]/.test(address))
    return `${name} has the address ${quotedAddress(address)}; write HOST:PORT, and use scheme, metrics_path and basic_auth for the rest`;
  const durationOf = (label: string) => promqlDuration(labels.get(label) ?? '') ?? 0;
  const [intervalMs, timeoutMs] = [durationOf('__scrape_interval__'), durationOf('__scrape_timeout__')];
  if (intervalMs < limits.scrape.intervalMinMs || timeoutMs === 0 || timeoutMs > intervalMs)
    return `${name} needs a __scrape_interval__ of at least ${limits.scrape.intervalMinMs}ms, and a __scrape_timeout__ that is not longer`;
  if (!labels.has('instance')) labels.set('instance', address);
  const url = urlOf(job, address, labels);
  // Go connects to this host if an address has only a port.
  const secretUrl = url.replace('://:', '://localhost:');
  const own = Object.fromEntries([...labels].filter(([label]) => !label.startsWith('__')).sort(byName));
  return {
    ...{ key: md5(JSON.stringify([job.name, own, url])), job: job.name, url: hideSecrets(url), secretUrl },
    ...{ labels: own, discoveredLabels, isLoopback: isLoopbackUrl(secretUrl), intervalMs, timeoutMs },
    urlHash: md5(url),
  };
}
