// The functions of the native addon (native/). A system without a C++ compiler has no addon, so each export says what happens without it.
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { crc32c as portableCrc32c } from '../../../core/base/crc32c.ts';
import type { Crc32c } from '../../../core/data/raft-log/log-format.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Unpack } from '../../../core/data/blocks/column.ts';
import { KINDS } from '../../../core/data/compute/functions.ts';
import type { Job, Reduce, Reduced } from '../../../core/data/compute/job.ts';
import { packageRoot } from './package-root.ts';

/** See native/write_durably.cc. Neither the chunks nor their list may change until `done` is called. */
export type NativeWriteDurably = (
  descriptor: number,
  chunks: readonly Uint8Array[],
  position: number,
  done: (errno: number, step: number) => void,
) => void;

/** See native/sockets.cc. */
type NativeListSockets = (
  countMax: number,
  done: (errno: number, numbers: Float64Array, addresses: Uint32Array) => void,
) => void;

/** The fields of adjtimex(2), and its result as `state`. */
export type KernelClock = Readonly<
  Record<
    | 'state'
    | 'offset'
    | 'freq'
    | 'maxerror'
    | 'esterror'
    | 'status'
    | 'constant'
    | 'tick'
    | 'ppsfreq'
    | 'jitter'
    | 'shift'
    | 'stabil'
    | 'jitcnt'
    | 'calcnt'
    | 'errcnt'
    | 'stbcnt'
    | 'tai',
    number
  >
>;

interface Addon {
  crc32c(bytes: Uint8Array, seed: number): number;
  /** See native/reduce_binding.cc. */
  reduce(
    numbers: Float64Array,
    slabs: readonly Float64Array[],
    headers: Int32Array,
    hosts: Int32Array,
    schemas: Int32Array,
    columns: Int32Array,
    groupOfSeries: Int32Array,
  ): Reduced;
  unpack: Unpack;
  /** Missing on systems other than Linux. */
  writeDurably?: NativeWriteDurably;
  readCached?: (descriptor: number, into: Uint8Array, position: number) => boolean;
  blockBytes?: (path: Uint8Array, done?: (bytes: number) => void) => number | undefined;
  accept?: (descriptor: number) => number;
  listSockets?: NativeListSockets;
  listenerLines?: () => string | undefined;
  socketUser?: (address: string, port: number, peerAddress: string, peerPort: number) => number | null | undefined;
  isClockSynchronized?: () => boolean | undefined;
  kernelClock?: () => KernelClock | undefined;
  /** Missing without glibc. */
  trimMemory?: () => void;
}

function load(): { readonly addon: Addon | null; readonly problem: string | null } {
  const setting = process.env['VEDETTE_NATIVE'] || undefined;
  const path = setting ?? fileURLToPath(new URL('dist/native/vedette.node', packageRoot));
  // The set-up has said why it built none.
  if (setting === '0' || (setting === undefined && !existsSync(path))) return { addon: null, problem: null };
  try {
    return { addon: createRequire(import.meta.url)(path) as Addon, problem: null };
  } catch (error) {
    const [cause] = describeError(error).split('\n');
    const remedy = 'Install vedette again, or run "npm run native:build" in its sources';
    const problem = `the native addon ${path} cannot be loaded: ${cause}. Queries and writes are slower, and --connections is off. ${remedy}`;
    return { addon: null, problem };
  }
}

function reduceBy(addon: Addon, job: Job): Reduced {
  const { fn, startMs, endMs, stepMs, steps, hostGroups, seriesGroups, top, windows } = job;
  const numbers = [KINDS.indexOf(fn.kind), fn.quantile, startMs, endMs, stepMs, steps, hostGroups, seriesGroups];
  numbers.push(top?.k ?? 0, Number(top?.lowest ?? false), Number(top?.rest ?? false));
  numbers.push(Number(job.holdsFirsts ?? false), job.summaryKey ?? 0);
  numbers.push(windows?.endMs ?? 0, windows?.rangeMs ?? 0, windows?.freshMs ?? 0);
  numbers.push(Number(windows?.reduces ?? false), windows?.numbersMax ?? 0);
  const slabs = job.slabs.map((memory) => new Float64Array(memory));
  const { headers, hosts, schemas, columns, groupOfSeries } = job;
  return addon.reduce(Float64Array.from(numbers), slabs, headers, hosts, schemas, columns, groupOfSeries);
}

/** For fewer bytes, the call into the addon takes longer than the checksum. */
const NATIVE_BYTES_MIN = 128;

function crc32cBySize(addon: Addon): Crc32c {
  return (bytes, seed = 0, from = 0, to = bytes.length) => {
    if (to - from < NATIVE_BYTES_MIN) return portableCrc32c(bytes, seed, from, to);
    return addon.crc32c(from === 0 && to === bytes.length ? bytes : bytes.subarray(from, to), seed);
  };
}

const { addon, problem } = load();

/** Why an addon that should be there cannot be loaded. Brokers and agents log it when they start. */
export const addonProblem = problem;

/** False if the addon cannot be loaded, or is turned off with VEDETTE_NATIVE=0. */
export const isNative = addon !== null;

export const crc32c: Crc32c = addon === null ? portableCrc32c : crc32cBySize(addon);

/** Null without the addon; core/data/compute/reduce.ts does the same. */
export const nativeReduce: Reduce | null = addon === null ? null : (job) => reduceBy(addon, job);

/** Null without the addon; core/data/blocks/unpack-column.ts does the same. */
export const nativeUnpack: Unpack | null = addon?.unpack ?? null;

/** Null without the addon, and on systems other than Linux. Then node-disk.ts writes and syncs in two calls. */
export const nativeWriteDurably: NativeWriteDurably | null = addon?.writeDurably ?? null;

/** See native/block_bytes.cc. Null without the addon, and on systems other than Linux. */
export const nativeBlockBytes: Required<Addon>['blockBytes'] | null = addon?.blockBytes ?? null;

/** See native/read_cached.cc. Null without the addon; every read then goes through the thread pool. */
export const nativeReadCached: Required<Addon>['readCached'] | null = addon?.readCached ?? null;
/** Null without the addon, and on systems other than Linux. Then --connections is off. */
export const nativeListSockets: NativeListSockets | null = addon?.listSockets ?? null;

/** See native/sockets.cc. Undefined without the addon. */
export const nativeListenerLines = (): string | undefined => addon?.listenerLines?.();

/** See native/sockets.cc. Undefined without the addon; transports/host/socket-user.ts then reads /proc. */
export const nativeSocketUser: Required<Addon>['socketUser'] = (...ends) => addon?.socketUser?.(...ends);

/** See native/clock.cc. Undefined without the addon; transports/host/systemd.ts then asks systemd. */
export const nativeIsClockSynchronized = (): boolean | undefined => addon?.isClockSynchronized?.();

/** See native/clock.cc. Undefined without the addon. */
export const nativeKernelClock = (): KernelClock | undefined => addon?.kernelClock?.();

/** See native/accept.cc. Without the addon it finds no connection, and Node.js accepts them one by one. */
export const nativeAccept = (descriptor: number): number => addon?.accept?.(descriptor) ?? -1;

/** See native/trim_memory.cc. Without the addon, free memory stays with the process, which uses it again. */
export const trimMemory = (): void => addon?.trimMemory?.();
