// All hosts of the benchmark share one kernel with each other, and with whatever else runs here. So each agent reports the processors, the
// memory and the clock of the whole machine. An alert about these is no false alarm if it is true, which the benchmark measures by itself.
//
// `cpu-high` and `brokers-overloaded` are true above a load of 85 %; for the second, work at a low priority does not count.
// `oom-kill` and `clock-not-synchronized` are true if the kernel confirms them.
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import type { Commands } from '../machines/commands.ts';

export interface SharedMachine {
  /** Asks the kernel about its clock, through any machine with systemd. */
  readClock(systemd: Commands): Promise<void>;
  /** Whether this rule is about the machine, and the machine had that trouble shortly before this time. */
  explains(rule: string, atMs: number): boolean;
  /** The share of the time since then in which the processors were busy. */
  busySince(sinceMs: number): number;
  stop(): void;
}

interface Reading {
  readonly atMs: number;
  readonly idle: number;
  /** Work at a low priority. An agent counts it as load, but it does not keep a broker waiting. */
  readonly nice: number;
  readonly total: number;
  readonly kills: number;
}

const EVERY_MS = 5_000;
const RECENT_MS = 120_000;
const BUSY = 0.85;

function read(): Reading {
  const times = cpus().map((cpu) => cpu.times);
  return {
    atMs: Date.now(),
    idle: times.reduce((sum, { idle }) => sum + idle, 0),
    nice: times.reduce((sum, { nice }) => sum + nice, 0),
    total: times.reduce((sum, { user, nice, sys, idle, irq }) => sum + user + nice + sys + idle + irq, 0),
    kills: Number(/^oom_kill (\d+)/m.exec(readFileSync('/proc/vmstat', 'utf8'))?.[1] ?? 0),
  };
}

export function watchSharedMachine(): SharedMachine {
  const readings = [read()];
  let isClockAdrift = false;
  const timer = setInterval(() => readings.push(read()), EVERY_MS);

  function changeBetween(fromMs: number, toMs: number): { busy: number; nice: number; kills: number } {
    const within = readings.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs + EVERY_MS);
    const first = within[0];
    const last = within.at(-1);
    if (first === undefined || last === undefined || first === last) return { busy: 0, nice: 0, kills: 0 };
    const total = last.total - first.total;
    return {
      busy: 1 - (last.idle - first.idle) / total,
      nice: (last.nice - first.nice) / total,
      kills: last.kills - first.kills,
    };
  }

  return {
    async readClock(systemd) {
      isClockAdrift = await systemd.succeeds('timedatectl show | grep -qx NTPSynchronized=no');
    },
    explains(rule, atMs) {
      if (rule === 'clock-not-synchronized') return isClockAdrift;
      const { busy, nice, kills } = changeBetween(atMs - RECENT_MS, atMs);
      if (rule === 'oom-kill') return kills > 0;
      if (rule === 'cpu-high') return busy > BUSY;
      return rule === 'brokers-overloaded' && busy - nice > BUSY;
    },
    busySince: (sinceMs) => changeBetween(sinceMs, Date.now()).busy,
    stop: () => clearInterval(timer),
  };
}
