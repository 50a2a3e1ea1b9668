// A new leader must judge the end of an alert whose samples from the time of firing have expired.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createEvidence, type EvidencePorts, newSearch } from '../../../src/actors/alerts/judge/evidence.ts';
import type { HostAnswer } from '../../../src/actors/query/queries/fetch-hosts.ts';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import type { HostJob } from '../../../src/core/data/model/host-jobs.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('alert evidence');
const MINUTE = 60_000;

const job = (name: string, state: HostJob['state']): HostJob => ({
  labels: { job: name },
  state,
  sinceMs: 0,
  isDown: false,
  error: '',
});
const target = (...jobs: HostJob[]) => ({ kind: 'target', state: 'online', labels: {}, jobs });
const agent = (state: string, ...jobs: HostJob[]) => ({ kind: 'agent', state, labels: { os: 'linux' }, jobs });

/** An alert about the host `api`. No query finds a sample. */
function expiredAlert(host: object | null, labels: Record<string, string> = {}) {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const hosts = new Map(host === null ? [] : [['api', { hostId: 'api', ...host } as HostAnswer]]);
  const list = { hosts: () => hosts, isComplete: () => true, deletedOf: async (ids: string[]) => new Set(ids) };
  const promql = { query: async () => ({ value: { type: 'vector', series: [] }, warnings: [] }) };
  const recordingRules = { all: () => [], runs: new Map() };
  const evidence = createEvidence({ clock, list, promql, recordingRules, warn() {} } as unknown as EvidencePorts);
  const rule = parseRule('queue', { promql: 'queue > 100' });
  const alert = { host: 'api', labels, beganMs: 1_000, firedMs: 1_000 };
  const claim = { alert, search: newSearch(null), isGone: false, overMs: clock.now(), forMs: 0 };

  async function ends(): Promise<boolean> {
    for (let minute = 0; minute < 30; minute++) {
      for await (const confirmed of evidence.confirm(rule, [claim])) if (confirmed.length > 0) return true;
      clock.advance(MINUTE);
    }
    return false;
  }
  return { hosts, list, ends };
}

for (const [what, host, labels] of [
  ['an offline agent', agent('offline'), {}],
  ['a silent target', target(job('shop', 'silent')), {}],
  ['a target that is down', target({ ...job('shop', 'reporting'), isDown: true }), { job: 'shop' }],
  ['a silent job of a target', target(job('shop', 'silent'), job('node', 'reporting')), { job: 'shop' }],
  ['a silent job of an agent', agent('online', job('shop', 'silent')), { job: 'shop' }],
] as const)
  test(`the alert of ${what} stays until its host is deleted`, async () => {
    const { hosts, ends } = expiredAlert(host, labels);
    assert.not.ok(await ends());
    hosts.clear();
    assert.ok(await ends());
  });

test('an alert ends if its source reports, whatever the other jobs do', async () => {
  const jobs = [job('shop', 'reporting'), job('node', 'silent')];
  assert.ok(await expiredAlert(target(...jobs), { job: 'shop' }).ends());
  assert.ok(await expiredAlert(target(...jobs)).ends());
  assert.ok(await expiredAlert(agent('online', job('node', 'silent'))).ends());
});

test('the alert of a host that is not listed ends only if the list is complete', async () => {
  const { list, ends } = expiredAlert(null);
  list.isComplete = () => false;
  assert.not.ok(await ends());
  list.isComplete = () => true;
  assert.ok(await ends());
});

test.run();
