// `vedette storage verify` and `repair` for all hosts, while brokers are slow and leaders write.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { compareHosts } from '../../../src/actors/storage/redis/compare-hosts.ts';
import type { HostId } from '../../../src/core/base/ids.ts';

const [A, B] = ['a', 'b'] as HostId[];

/** @param answers for each host, the result of each attempt: an error message, or the missing seconds. */
function comparison(answers: Readonly<Record<string, readonly (string | number[])[]>>, isRepairing: boolean) {
  const repaired: HostId[] = [];
  const attempts = new Map<HostId, number>();
  const findings = compareHosts({
    hosts: [A, B] as HostId[],
    isRepairing,
    async compare(host) {
      const round = attempts.get(host) ?? 0;
      attempts.set(host, round + 1);
      const answer = answers[host]?.[round] ?? answers[host]?.at(-1) ?? [];
      if (typeof answer === 'string') throw new Error(answer);
      return { host, missing: answer, different: [], extra: [], seconds: 10, firstSecond: 0, correctRows: new Map() };
    },
    repair: async ({ host }) => void repaired.push(host),
    range: () => ({ fromSecond: 0, toSecond: 9 }),
    pause: async () => {},
    progress: () => {},
    withTimeout: async (result) => result,
  });
  return { findings, repaired };
}

test('a host that could not be read is retried', async () => {
  const { findings } = comparison({ a: ['no answer', 'no answer', 'no answer', []] }, false);
  assert.deepEqual(await findings, { seconds: 20, repaired: 0, differences: [], unread: [] });
});

test('a host that cannot be read does not prevent the comparison of the others', async () => {
  const { findings } = comparison({ a: ['no answer'], b: [[7]] }, false);
  assert.deepEqual(await findings, {
    seconds: 10,
    repaired: 0,
    differences: [{ host: B, missing: [7], different: [], extra: [] }],
    unread: [{ host: A, reason: 'no answer' }],
  });
});

test('verify ends if a host that differs could not be read at first', async () => {
  const { findings } = comparison({ a: ['no answer', 'no answer', 'no answer', [7]] }, false);
  assert.deepEqual((await findings).differences, [{ host: A, missing: [7], different: [], extra: [] }]);
});

test('a difference that disappears by itself is neither reported nor repaired', async () => {
  const { findings, repaired } = comparison({ a: [[7], []], b: [[7], [7], []] }, true);
  assert.deepEqual(await findings, { seconds: 20, repaired: 1, differences: [], unread: [] });
  assert.deepEqual(repaired, [B]);
});

test.run();
