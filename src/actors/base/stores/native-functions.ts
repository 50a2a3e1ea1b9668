// Functions that exist twice: in C++ if the addon was built, and in TypeScript. Tests check that both have the same results.
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { Unpack } from '../../../core/data/blocks/column.ts';
import { KINDS } from '../../../core/data/compute/functions.ts';
import type { Job, Reduce, Reduced } from '../../../core/data/compute/job.ts';
import { crc32c as portableCrc32c } from '../../../core/base/crc32c.ts';
import type { Crc32c } from '../../../core/data/raft-log/log-format.ts';
import { type ExpandSnappy, expandSnappy as portableExpandSnappy } from '../../../core/data/protocols/snappy.ts';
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

/** The addon is used for at least this many bytes. For fewer, the call costs more than it saves. */
const NATIVE_BYTES_MIN = 128;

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
  /** Missing in an addon that release 0.1.0 built. */
  expandSnappy?: ExpandSnappy;
  /** Missing in an addon that a release before 0.4.0 built. */
  unpack?: Unpack;
  compressSnappy?: (bytes: Uint8Array) => Uint8Array;
  /** Missing on systems other than Linux. */
  writeDurably?: NativeWriteDurably;
  readCached?: (descriptor: number, into: Uint8Array, position: number) => boolean;
  blockBytes?: (path: Uint8Array, done?: (bytes: number) => void) => number | undefined;
  accept?: (descriptor: number) => number;
  listSockets?: NativeListSockets;
  listenerLines?: () => string | undefined;
  isClockSynchronized?: () => boolean | undefined;
  kernelClock?: () => KernelClock | undefined;
  /** Missing without glibc. */
  trimMemory?: () => void;
}

function load(): Addon | null {
  const setting = process.env['VEDETTE_NATIVE'];
  if (setting === '0') return null;
  try {
    const path = setting ?? fileURLToPath(new URL('dist/native/vedette.node', packageRoot));
    const addon: unknown = createRequire(import.meta.url)(path);
    return isAddon(addon) ? addon : null;
  } catch {
    // The setup has already reported that there is no compiler.
    return null;
  }
}

function crc32cBySize(addon: Addon): Crc32c {
  return (bytes, seed = 0, from = 0, to = bytes.length) => {
    if (to - from < NATIVE_BYTES_MIN) return portableCrc32c(bytes, seed, from, to);
    return addon.crc32c(from === 0 && to === bytes.length ? bytes : bytes.subarray(from, to), seed);
  };
}

function reduceBy(addon: Addon, job: Job): Reduced {
  const { fn, startMs, endMs, stepMs, steps, hostGroups, seriesGroups, top } = job;
  const numbers = [KINDS.indexOf(fn.kind), fn.quantile, startMs, endMs, stepMs, steps, hostGroups, seriesGroups];
  numbers.push(top?.k ?? 0, Number(top?.lowest ?? false), Number(top?.rest ?? false));
  const slabs = job.slabs.map((memory) => new Float64Array(memory));
  const { headers, hosts, schemas, columns, groupOfSeries } = job;
  return addon.reduce(Float64Array.from(numbers), slabs, headers, hosts, schemas, columns, groupOfSeries);
}

function isAddon(value: unknown): value is Addon {
  if (typeof value !== 'object' || value === null) return false;
  return ['crc32c', 'reduce'].every((name) => typeof Reflect.get(value, name) === 'function');
}

const addon = load();

/** False if the addon cannot be loaded, or is turned off with VEDETTE_NATIVE=0. */
export const isNative = addon !== null;

export const crc32c: Crc32c = addon === null ? portableCrc32c : crc32cBySize(addon);

export const expandSnappy: ExpandSnappy = addon?.expandSnappy ?? portableExpandSnappy;

/** Null without the addon; the package snappyjs does the same, which is slow in an agent. */
export const nativeCompressSnappy = addon?.compressSnappy ?? null;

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

/** See native/clock.cc. Undefined without the addon; transports/host/systemd.ts then asks systemd. */
export const nativeIsClockSynchronized = (): boolean | undefined => addon?.isClockSynchronized?.();

/** See native/clock.cc. Undefined without the addon. */
export const nativeKernelClock = (): KernelClock | undefined => addon?.kernelClock?.();

/** See native/accept.cc. Without the addon it finds no connection, and Node.js accepts them one by one. */
export const nativeAccept = (descriptor: number): number => addon?.accept?.(descriptor) ?? -1;

/** See native/trim_memory.cc. Without the addon, free memory stays with the process, which uses it again. */
export const trimMemory = (): void => addon?.trimMemory?.();
