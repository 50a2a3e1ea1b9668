// What `vedette read-disks` remembers about each disk, and the page that it writes for the agent.
//
// Invariants
//   1. Counts are compared only with those of the same model and serial number, because a reboot may give a disk another name.
//   2. A disk that cannot be read shows no figures, but keeps its problem. An old page also keeps only its problems.
//   3. A failing disk that is gone has no series, so its alert stays, and somebody can end it. Once it is replaced, its problem is 0.
import type { Millis } from '../ids.ts';
import type { Labels } from '../labels.ts';
import { limits } from '../limits.ts';
import { plainText } from '../log-lines/lines.ts';
import { type Json, objectOf, objectsOf, textOf } from '../loose-json.ts';
import { Page } from '../services/page.ts';
import { addDisk, ERROR_KINDS, errorCounts, failuresOf, identityOf } from './smart.ts';

interface Count {
  readonly now: number;
  /** Its value before it began to grow, and the last time at which it grew; 0 if it never did. */
  readonly before: number;
  readonly grewMs: Millis;
}

export interface KnownDisk {
  /** As smartctl_exporter names it: `sda`, or `bus_0_megaraid_1`. */
  readonly device: string;
  /** The kernel's id of the disk, which it tells while the disk sleeps; '' if there is none. */
  readonly wwid: string;
  /** The kernel's counters of I/O after the last reading. */
  readonly io: string;
  /** The last answer of smartctl that had its health. */
  readonly answer: Json;
  readonly readMs: Millis;
  readonly counts: Readonly<Record<string, Count>>;
  /** True if the last question has failed. */
  readonly isSilent: boolean;
  /** Present if the kernel no longer lists it: the time at which a new disk took its name, or 0. */
  readonly gone?: { readonly replacedMs: Millis };
}

const { growthMs } = limits.disks;
const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0);
const isGrowing = ({ grewMs }: Count, now: Millis): boolean => grewMs > 0 && Math.abs(now - grewMs) < growthMs;

export const savedDisks = (saved: unknown): KnownDisk[] =>
  objectsOf(saved).map((disk) => ({
    device: textOf(disk['device']),
    wwid: textOf(disk['wwid']),
    io: textOf(disk['io']),
    answer: objectOf(disk['answer']),
    readMs: numberOf(disk['readMs']),
    counts: Object.fromEntries(
      Object.entries(objectOf(disk['counts'])).map(([kind, count]) => {
        const { now, before, grewMs } = objectOf(count);
        return [kind, { now: numberOf(now), before: numberOf(before), grewMs: numberOf(grewMs) }];
      }),
    ),
    isSilent: disk['isSilent'] === true,
    ...('gone' in disk && { gone: { replacedMs: numberOf(objectOf(disk['gone'])['replacedMs']) } }),
  }));

/** The labels of its alert. Only a disk without a serial number goes by its name. */
function alertLabels({ answer, device }: Pick<KnownDisk, 'answer' | 'device'>): Labels {
  const identity = identityOf(answer);
  return identity.serial_number === '' ? { ...identity, serial_number: 'unknown', device } : identity;
}

const keyOf = (disk: Pick<KnownDisk, 'answer' | 'device'>): string => JSON.stringify(alertLabels(disk));

export function withCounts(disk: Omit<KnownDisk, 'counts'>, known: readonly KnownDisk[]): KnownDisk {
  const same = known.filter((other) => keyOf(other) === keyOf(disk));
  // Cheap enclosures give all their disks one serial number.
  const counts = { ...(same.find(({ device }) => device === disk.device) ?? same[0])?.counts };
  for (const [kind, now] of Object.entries(errorCounts(disk.answer))) {
    const last = counts[kind] ?? { now, before: now, grewMs: 0 };
    const before = isGrowing(last, disk.readMs) ? Math.min(last.before, last.now) : last.now;
    counts[kind] = now > last.now ? { now, before, grewMs: disk.readMs } : { ...last, now };
  }
  return { ...disk, counts };
}

function problemOf({ answer, counts, device, isSilent, readMs }: KnownDisk, now: Millis): string {
  const growing = Object.entries(ERROR_KINDS).flatMap(([kind, words]) => {
    const count = counts[kind];
    return count !== undefined && isGrowing(count, isSilent ? readMs : now)
      ? `has had new ${words} (${count.before} before, ${count.now} now)`
      : [];
  });
  const all = [...failuresOf(answer), ...growing];
  return all.length === 0 ? '' : `${device} ${all.join(', and ')}`;
}

/** Returns the failing disks of earlier rounds that this one has not found. */
export function goneDisks(found: readonly KnownDisk[], known: readonly KnownDisk[], now: Millis): KnownDisk[] {
  const foundKeys = new Set(found.map(keyOf));
  const knownKeys = new Set(known.map(keyOf));
  const missing = known.filter((disk) => !foundKeys.has(keyOf(disk)) && problemOf(disk, disk.readMs) !== '');
  return missing.slice(0, limits.disks.max).flatMap((disk) => {
    const isReplaced = found.some((other) => other.device === disk.device && !knownKeys.has(keyOf(other)));
    const replacedMs = disk.gone?.replacedMs || (isReplaced ? now : 0);
    const isOver = replacedMs > 0 && Math.abs(now - replacedMs) >= limits.disks.replacedMs;
    return isOver ? [] : { ...disk, gone: { replacedMs } };
  });
}

function addProblem(page: Page, name: string, labels: Labels, problem: string, now: Millis): void {
  const reason = plainText(problem, limits.scripts.reasonMax);
  page.add(name, Number(reason !== ''), labels);
  if (reason !== '') page.add(`${name}_reason`, Math.floor(now / 1000), { ...labels, reason });
}

/** @param unread says what could not be read. */
export function addDisks(page: Page, disks: readonly KnownDisk[], unread: readonly string[], now: Millis): void {
  // With several paths, one disk has several names.
  const problems = new Map<string, readonly [Labels, string]>();
  for (const disk of disks) {
    const labels = alertLabels(disk);
    const key = keyOf(disk);
    if (disk.gone?.replacedMs) problems.set(key, [labels, '']);
    if (disk.gone) continue;
    const problem = problems.get(key)?.[1] || problemOf(disk, now);
    if (problem !== '' || !disk.isSilent) problems.set(key, [labels, problem]);
    if (disk.isSilent) continue;
    addDisk(page, disk.device, disk.answer);
    page.add('smartctl_device_read_timestamp_seconds', Math.floor(disk.readMs / 1000), { device: disk.device });
  }
  for (const [labels, problem] of problems.values()) addProblem(page, 'smartctl_device_problem', labels, problem, now);
  addProblem(page, 'disks_problem', {}, unread.join('; '), now);
}

/** What the agent reports in place of a page that it cannot trust. */
export function doubtedPage(text: string, why: string, now: Millis): string {
  const page = new Page();
  addProblem(page, 'disks_problem', {}, why, now);
  const failing = text.split('\n').filter((line) => line.startsWith('smartctl_device_problem') && !line.endsWith(' 0'));
  return page.text + failing.join('\n');
}
