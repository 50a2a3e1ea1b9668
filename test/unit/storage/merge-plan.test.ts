// Which history files are merged.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { historyFile, mayHave, parseHistoryFile } from '../../../src/core/data/history/files.ts';
import { mergedTimes, planMerge, type SizedFile } from '../../../src/core/data/history/merge-plan.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

test('small files do not grow beyond their span, so that their samples can expire', () => {
  let files: readonly SizedFile[] = [];
  for (let hour = 0; hour < 7 * 24; hour++) {
    const times = { fromMs: hour * HOUR, toMs: (hour + 1) * HOUR };
    files = [...files, { name: '', checksum: 0, format: 'block', bytes: 1_000, first: hour, last: hour, ...times }];
    const plan = planMerge(files, DAY) ?? [];
    const [oldest, newest] = [plan[0], plan.at(-1)];
    if (oldest === undefined || newest === undefined) continue;
    files = [...files.filter((file) => !plan.includes(file)), { ...oldest, last: newest.last, toMs: newest.toMs }];
  }
  assert.ok(files.every(({ fromMs, toMs }) => toMs - fromMs <= DAY));
  assert.ok(files.length <= 7 * 4, `${files.length} files`);
});

test('the files of an import beside live samples are merged by their days, and a query reads only those of its time', () => {
  const NOW = 100 * DAY;
  const file = (at: number, times: { fromMs: number; toMs: number }) => ({
    ...historyFile({ checksum: 0, format: 'block', first: at, last: at, ...times }),
    bytes: 1_000,
  });
  let files: readonly SizedFile[] = [file(0, { fromMs: NOW - HOUR, toMs: NOW })];
  for (let at = 1; at <= 10 * 24; at++) {
    const [fromMs, liveMs] = [NOW - 30 * DAY + at * HOUR, NOW + at * 1_000];
    const mixed = { fromMs, toMs: liveMs + 999, gap: { afterMs: fromMs + HOUR - 1, beforeMs: liveMs } };
    files = [...files, file(at, at % 16 < 8 ? { fromMs, toMs: fromMs + HOUR - 1 } : mixed)];
    const plan = planMerge(files, DAY);
    if (plan === null) continue;
    const merged = historyFile({
      checksum: 0,
      format: 'block',
      first: plan[0]?.first ?? 0,
      last: plan.at(-1)?.last ?? 0,
      ...mergedTimes(plan),
    });
    assert.equal(parseHistoryFile(merged.name), merged);
    files = [...files.filter((one) => !plan.includes(one)), { ...merged, bytes: 1_000 }].sort(
      (a, b) => a.first - b.first,
    );
  }
  assert.ok(files.length <= 10 * 8, `${files.length} files`);
  const filesAt = (ms: number) => files.filter((one) => mayHave(one, ms, ms + 1)).length;
  for (let hour = 1; hour <= 10 * 24; hour++)
    assert.is(filesAt(NOW - 30 * DAY + (hour + 0.5) * HOUR), 1, `hour ${hour}`);
  assert.is(filesAt(NOW - 10 * DAY), 0);
  assert.is(filesAt(NOW + 9_500), 1, 'the live samples in between are found');
});

test.run();
