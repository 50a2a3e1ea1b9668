// What `vedette read-disks` remembers about each disk, and the page that it writes for the agent.
//
// Invariants
//   1. Counts are compared only with those of the same model and serial number, because a reboot may give a disk another name.
//   2. A disk that cannot be read shows no figures, but keeps its problem. An old page also keeps only its problems.
//   3. A failing disk that is gone has no series, so its alert stays, and somebody can end it. Once it is replaced, its problem is 0.
//   4. A healthy disk that is gone counts as not read for a while, unless it is meant to be unplugged.
import type { Millis } from '../../base/ids.ts';
import type { Labels } from '../../data/model/labels.ts';
import { limits } from '../../base/limits.ts';
import { plainText } from '../log-lines/lines.ts';
import { type Json, numberOf, objectOf, objectsOf, textOf } from '../../base/text/loose-json.ts';
import { Page } from '../services/page.ts';
import { newestError } from './smart-logs.ts';
import { addDisk, badSectors, ERROR_KINDS, errorCounts, failuresOf, hasNoLife, identityOf } from './smart.ts';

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
  /** True for an SSD whose life has counted down to 0. */
  readonly isUsedUp: boolean;
  /** False for a disk on USB, and for a virtual one. */
  readonly isFixed: boolean;
  /** Present if the kernel no longer lists it. `replacedMs` is the time at which a new disk took its name, or 0. */
  readonly gone?: { readonly sinceMs: Millis; readonly replacedMs: Millis };
}

const { growthMs } = limits.disks;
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
    isUsedUp: disk['isUsedUp'] === true,
    isFixed: disk['isFixed'] === true,
    ...('gone' in disk && {
      gone: {
        sinceMs: numberOf(objectOf(disk['gone'])['sinceMs']),
        replacedMs: numberOf(objectOf(disk['gone'])['replacedMs']),
      },
    }),
  }));

/** The labels of its alert. Only a disk without a serial number goes by its name. */
function alertLabels({ answer, device }: Pick<KnownDisk, 'answer' | 'device'>): Labels {
  const identity = identityOf(answer);
  return identity.serial_number === '' ? { ...identity, serial_number: 'unknown', device } : identity;
}

const keyOf = (disk: Pick<KnownDisk, 'answer' | 'device'>): string => JSON.stringify(alertLabels(disk));

const PARTS = Object.entries({
  smart_status: 'assessment',
  ata_smart_attributes: 'attributes',
  ata_smart_error_log: 'log of errors',
  ata_smart_self_test_log: 'log of self-tests',
  nvme_self_test_log: 'log of self-tests',
});

/** A part that a disk no longer gives stays as it was, so that its problem does not end. `lost` has the words for those parts. */
export function withLostParts(answer: Json, last: KnownDisk | undefined): { answer: Json; lost: string } {
  const before = last !== undefined && keyOf(last) === keyOf({ ...last, answer }) ? last.answer : {};
  const lost = PARTS.filter(([part]) => part in before && !(part in answer));
  const kept = Object.fromEntries(lost.map(([part]) => [part, before[part]]));
  return { answer: { ...answer, ...kept }, lost: lost.map(([, words]) => words).join(', ') };
}

export function withCounts(disk: Omit<KnownDisk, 'counts' | 'isUsedUp'>, known: readonly KnownDisk[]): KnownDisk {
  const same = known.filter((other) => keyOf(other) === keyOf(disk));
  // Cheap enclosures give all their disks one serial number.
  const earlier = same.find(({ device }) => device === disk.device) ?? same[0];
  const counts = { ...earlier?.counts };
  const logged = newestError(disk.answer).number;
  for (const [kind, now] of Object.entries({ ...errorCounts(disk.answer), ...(logged >= 0 && { logged }) })) {
    const last = counts[kind] ?? { now, before: now, grewMs: 0 };
    const before = isGrowing(last, disk.readMs) ? Math.min(last.before, last.now) : last.now;
    counts[kind] = now > last.now ? { now, before, grewMs: disk.readMs } : { ...last, now };
  }
  return { ...disk, counts, isUsedUp: hasNoLife(disk.answer, earlier?.answer ?? {}, earlier?.isUsedUp ?? false) };
}

function problemOf({ answer, counts, device, isSilent, isUsedUp, readMs }: KnownDisk, now: Millis): string {
  const all = failuresOf(answer, isUsedUp);
  const bad = badSectors(answer);
  const at = isSilent ? readMs : now;
  for (const [kind, words] of Object.entries(ERROR_KINDS)) {
    const count = counts[kind];
    if (count && isGrowing(count, at)) all.push(`has had new ${words} (${count.before} before, ${count.now} now)`);
    else if (kind in bad) all.push(`has ${words} (${bad[kind]})`);
  }
  const { text } = newestError(answer);
  if (counts['logged'] && isGrowing(counts['logged'], at)) all.push(`has logged new errors${text && ` (${text})`}`);
  return all.length === 0 ? '' : `${device} ${all.join(', and ')}`;
}

const wasFailing = (disk: KnownDisk): boolean => problemOf(disk, disk.readMs) !== '';

/** A failing disk has its own alert. */
export const goneProblems = (disks: readonly KnownDisk[]): string[] =>
  disks
    .filter((disk) => disk.gone?.replacedMs === 0 && !wasFailing(disk))
    .map(({ device, answer }) => `${device} (${Object.values(identityOf(answer)).join(' ')}) is no longer listed`);

/** Returns the failing or fixed disks of earlier rounds that this one has not found. */
export function goneDisks(found: readonly KnownDisk[], known: readonly KnownDisk[], now: Millis): KnownDisk[] {
  const foundKeys = new Set(found.map(keyOf));
  const knownKeys = new Set(known.map(keyOf));
  const missing = known.filter((disk) => !foundKeys.has(keyOf(disk)) && (disk.isFixed || wasFailing(disk)));
  return missing.slice(0, limits.disks.max).flatMap((disk) => {
    const isReplaced = found.some((other) => other.device === disk.device && !knownKeys.has(keyOf(other)));
    const replacedMs = disk.gone?.replacedMs || (isReplaced ? now : 0);
    const sinceMs = disk.gone?.sinceMs ?? now;
    const settledMs = wasFailing(disk) ? replacedMs || now : sinceMs;
    const isOver = Math.abs(now - settledMs) >= limits.disks.replacedMs;
    return isOver ? [] : { ...disk, gone: { sinceMs, replacedMs } };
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
    addDisk(page, disk.device, disk.answer, disk.isUsedUp);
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
