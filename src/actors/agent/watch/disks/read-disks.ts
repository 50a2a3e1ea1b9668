// One round of `vedette read-disks`: asks smartctl about each disk, and dmsetup about thin pools.
import {
  addDisks,
  goneDisks,
  goneProblems,
  type KnownDisk,
  withCounts,
  withLostParts,
} from '../../../../core/host/disks/known-disks.ts';
import { hasHealth, isHardDisk, isPhysical, isSmartOff, messagesOf } from '../../../../core/host/disks/smart.ts';
import { addThinPools } from '../../../../core/host/disks/thin-pools.ts';
import { describeError, unavailable } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type Json, objectOf, objectsOf, textOf } from '../../../../core/base/text/loose-json.ts';
import type { Exit } from '../../../../core/host/scripts/results.ts';
import { Page } from '../../../../core/host/services/page.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { withDeadline } from '../../../../streams/run-work.ts';

export interface DiskPorts {
  readonly clock: Clock;
  readonly say: (message: string) => void;
  /** Resolves to null if the program is not installed. */
  readonly run: (command: readonly string[], signal: AbortSignal) => Promise<Exit | null>;
  /** Returns the text of a file below /sys, or ''. */
  readonly readSys: (path: string) => string;
}

interface Device {
  readonly path: string;
  readonly type: string;
}

interface Outcome {
  readonly disk?: KnownDisk | undefined;
  readonly problem?: string;
}

const { answerMs, idleEveryMs, max, atOnce } = limits.disks;
const ASLEEP = /Device is in .* mode/;
const NO_ANSWER = `no answer within ${answerMs / 1000} s`;
const SMART_OFF = 'its SMART is off. Turn it on with smartctl --smart=on';
/** The link `device` leads into the tree of buses. There, a disk on USB is four levels below its enclosure. */
const USB_VENDOR = 'device/../../../../idVendor';
/** Any other error about a disk that was never read means that it has no SMART. */
const OWN_FAULT = new RegExp(`Permission denied|not permitted|${NO_ANSWER}|${SMART_OFF}`);

const ask = ({ clock, run }: DiskPorts, command: readonly string[]): Promise<Exit | null> =>
  withDeadline(clock, { timeoutMs: answerMs, timedOut: () => unavailable(NO_ANSWER) }, (signal) =>
    run(command, signal),
  );

/** The exit code of smartctl has a bit for each finding, so only its output counts. */
async function smartctl(ports: DiskPorts, args: readonly string[]): Promise<Json | null> {
  const exit = await ask(ports, ['smartctl', '--json', ...args]);
  try {
    // Some drivers make it print a line of text first.
    return exit && objectOf(JSON.parse(exit.stdout.slice(Math.max(0, exit.stdout.search(/^\{/m)))));
  } catch {
    throw new Error(`smartctl ends with ${exit?.code}, and prints no JSON. It needs version 7 or later`);
  }
}

/** The scan calls every /dev/sd* `scsi`. To find out more, smartctl sends commands that may wake the disk. */
function typeArguments({ type }: Device, vendor: string): string[] {
  if (type === 'scsi') return vendor === 'ATA' ? ['--device=sat'] : [];
  return type === '' ? [] : [`--device=${type}`];
}

async function readDisk(ports: DiskPorts, found: Device, known: readonly KnownDisk[]): Promise<Outcome> {
  const name = found.path.replace(/^\/dev\//, '').replaceAll('/', '_');
  const device = found.type.includes(',') ? `${name}_${found.type.replaceAll(',', '_')}` : name;
  const sys = (file: string) => ports.readSys(`block/${device}/${file}`).trim();
  /** The completed reads and writes. */
  const ioNow = () =>
    sys('stat')
      .split(/\s+/)
      .filter((_, at) => at === 0 || at === 4)
      .join();
  const wwid = sys('device/wwid');
  const same = known.filter((disk) => !disk.gone && disk.wwid === wwid && (wwid !== '' || disk.device === device));
  const before = same.find((disk) => disk.device === device) ?? same[0];
  const last = before && { ...before, device };
  const isIdle = last !== undefined && !last.isSilent && last.io !== '' && last.io === ioNow();
  if (isIdle && isHardDisk(last.answer) && Math.abs(ports.clock.now() - last.readMs) < idleEveryMs)
    return { disk: last };
  let error: string;
  try {
    const questions = ['--info', '--health', '--attributes', '--log=error', '--log=selftest', '--nocheck=standby'];
    const given =
      (await smartctl(ports, [...questions, ...typeArguments(found, sys('device/vendor')), found.path])) ?? {};
    const readMs = Math.round(ports.clock.now());
    if (hasHealth(given)) {
      const { answer, lost } = withLostParts(given, last);
      const isFixed = isPhysical(answer) && sys(USB_VENDOR) === '' && sys('removable') !== '1';
      const disk = withCounts({ device, wwid, io: ioNow(), answer, readMs, isSilent: false, isFixed }, known);
      // Without `io`, it is asked again although it is idle.
      return lost === '' ? { disk } : { disk: { ...disk, io: '' }, problem: `${device} no longer gives its ${lost}` };
    }
    error = isSmartOff(given) ? SMART_OFF : messagesOf(given) || 'it has no SMART';
  } catch (thrown) {
    error = describeError(thrown);
  }
  if (ASLEEP.test(error)) return { disk: last && { ...last, isSilent: false } };
  if (last !== undefined || OWN_FAULT.test(error))
    return { disk: last && { ...last, isSilent: true }, problem: `${device} cannot be read: ${error}` };
  ports.say(`${device} is left out: ${error}`);
  return {};
}

async function readAll(ports: DiskPorts, known: readonly KnownDisk[]): Promise<Outcome[]> {
  let devices: Device[];
  try {
    const scan = (await smartctl(ports, ['--scan'])) ?? {};
    devices = objectsOf(scan['devices']).map(({ name, type }) => ({ path: textOf(name), type: textOf(type) }));
  } catch (error) {
    const silent = known.map((disk) => ({ disk: { ...disk, isSilent: true } }));
    return [...silent, { problem: `the disks cannot be listed: ${describeError(error)}` }];
  }
  const outcomes: Outcome[] = [];
  const waiting = devices.slice(0, max).entries();
  const work = async () => {
    for (const [at, device] of waiting) outcomes[at] = await readDisk(ports, device, known);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return devices.length > max
    ? [...outcomes, { problem: `only ${max} of ${devices.length} disks are read` }]
    : outcomes;
}

/** Without the kernel's module there is no pool, and dmsetup may fail, as it does in a container. */
async function addPools(ports: DiskPorts, page: Page): Promise<string[]> {
  try {
    const exit = await ask(ports, ['dmsetup', 'status', '--target', 'thin-pool', '--noflush']);
    if (exit !== null && exit.code !== 0) throw new Error(exit.stderr.trim() || `dmsetup ends with ${exit.code}`);
    return addThinPools(page, exit?.stdout ?? '');
  } catch (error) {
    const mayHavePools = ports.readSys('module/dm_thin_pool/initstate') !== '';
    return mayHavePools ? [`the thin pools cannot be listed: ${describeError(error)}`] : [];
  }
}

/** @param known the disks of the last round. `isEmpty` is true if the host has nothing to report. */
export async function readDisks(ports: DiskPorts, known: readonly KnownDisk[]) {
  const page = new Page();
  const [ofPools, outcomes] = await Promise.all([addPools(ports, page), readAll(ports, known)]);
  const found = outcomes.flatMap(({ disk }) => disk ?? []);
  const disks = [...found, ...goneDisks(found, known, ports.clock.now())];
  const problems = [...ofPools, ...outcomes.flatMap(({ problem }) => problem ?? []), ...goneProblems(disks)];
  const isEmpty = page.text === '' && disks.length + problems.length === 0;
  addDisks(page, disks, problems, ports.clock.now());
  return { disks, problems, isEmpty, page: page.text };
}
