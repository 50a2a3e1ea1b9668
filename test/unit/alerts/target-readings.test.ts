// What becomes of alerts when their targets have left the list of hosts. test/sim/alerts/target-alerts.test.ts has the stories before that.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createHostList } from '../../../src/actors/alerts/read/host-list.ts';
import { createTargetReadings } from '../../../src/actors/alerts/read/target-readings.ts';
import type { CallClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { QueryPool } from '../../../src/actors/base/api/query-client.ts';
import { alertFromProto, createAlertLog } from '../../../src/core/alerts/alert-log.ts';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('targets that have left the list');

/** The brokers list no host, and know only of one that was deleted. */
async function readings(active: readonly vedette.v1.IAlert[] = []) {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const client = {
    async listHosts({ hostIds }: vedette.v1.IListHostsRequest) {
      const hosts = hostIds?.includes('deleted') ? [{ hostId: 'deleted', state: 'retired' }] : [];
      return vedette.v1.ListHostsResponse.create({ hosts, complete: true });
    },
  } as CallClient;
  const pool = { call: (ask) => ask(client, 1_000) } as QueryPool;
  const list = createHostList({ pool, clock, warn: () => {} });
  await list.refresh();
  const log = createAlertLog(active.map(alertFromProto));
  return createTargetReadings({ clock, rules: () => builtInRules, alerts: () => log }, list);
}

test('job-silent goes on', async () => {
  const alert = { rule: 'job-silent', subject: 'job=api', state: 'firing', seriesLabels: { job: 'api' } };
  const rule = parseRule('job-silent', { metric: 'vedette.job.silent', threshold: 0.5 });
  assert.equal([...(await readings([alert])).silent(rule).values], [['job=api', 1]]);
});

test("a user's alert about an offline target ends only if the target was deleted", async () => {
  const rule = parseRule('gone', { metric: 'vedette.host.offline', threshold: 0.5 });
  const { isGone } = await (await readings()).offline(rule, new Set(['silent', 'deleted']));
  assert.equal([isGone('silent'), isGone('deleted')], [false, true]);
});

test("a user's alert that waits for a long `for` goes on when its target leaves the list", async () => {
  const rule = parseRule('gone', { metric: 'vedette.host.offline', threshold: 0.5, for: '3h' });
  const { values } = await (await readings()).offline(rule, new Set(['silent', 'deleted']));
  assert.equal([...values], [['silent', 1]]);
});

test('target-down goes on while the job of its target is silent, unless the target was deleted', async () => {
  const hosts = ['silent', 'deleted'];
  const alerts = hosts.map((host) => ({ rule: 'target-down', subject: host, host, labels: { job: 'api' } }));
  const rule = parseRule('target-down', { metric: 'vedette.target.down', threshold: 0.5 });
  const { isGone } = await (await readings(alerts)).down(rule, new Set(hosts));
  assert.equal(hosts.map(isGone), [false, true]);
});

test.run();
