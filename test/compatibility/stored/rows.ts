// The rows in the fixtures. All values are multiples of 1/4, so their sums are exact in any order.
import type { Frame } from '../report.ts';

export const HOSTS = ['web-1', 'db-1', 'db-2'];

const SERIES: readonly Omit<Frame['columns'][number], 'values'>[] = [
  { metric: 'queue.length', unit: '{job}' },
  { metric: 'net.sent', unit: 'By', kind: 'COUNTER', labels: { device: 'eth0', direction: 'out' } },
  ...['a,b', 'a=b', 'a,c=d', 'say "hi"', 'C:\\temp\\', '\\",=', '{größe} 温度'].map((path) => ({
    metric: 'odd.labels',
    labels: { path, zone: 'z' },
  })),
];

/** Returns `count` rows of each host, 20 s apart. A value depends only on its host, series and time. */
export function framesFrom(startMs: number, count: number): Frame[] {
  const timestampsMs = Array.from({ length: count }, (_, row) => startMs + row * 20_000);
  return HOSTS.map((hostId, host) => ({
    hostId,
    timestampsMs,
    columns: SERIES.map((series, column) => ({
      ...series,
      values: timestampsMs.map((ms) => {
        const tick = Math.floor(ms / 20_000) % 1_000_000;
        if (series.kind === 'COUNTER') return tick * 1000;
        // One series has gaps.
        return column === 2 && tick % 3 === 0 ? Number.NaN : 100 * host + 10 * column + (tick % 7) / 4 + 1;
      }),
    })),
  }));
}

export const CHANGING = 'changing';

/** Returns two rows of a host, one of whose series is new in each. So its schemas are stored as changes. */
export function changingFrom(startMs: number): Frame[] {
  return [startMs, startMs + 20_000].map((ms) => ({
    hostId: CHANGING,
    timestampsMs: [ms],
    columns: ['a', 'b', 'c', 'd', `until ${ms}`, 'e', 'f', 'g', 'h'].map((program, column) => ({
      metric: 'program.threads',
      labels: { program },
      values: [column + 1],
    })),
  }));
}
