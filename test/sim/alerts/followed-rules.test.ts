// Rules that follow a source: the PrometheusRules of a cluster, and the rule files of a Compose stack.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { Caller } from '../../../src/actors/base/api/caller.ts';
import { isReply } from '../../../src/actors/base/api/http-route.ts';
import { brokerRoutes } from '../../../src/actors/broker/broker-routes.ts';
import { documentRoutes, type Listed } from '../../../src/actors/cluster/control/document-routes.ts';
import { applyRuleObjects, readRuleObject } from '../../../src/actors/features/provisioning/cluster-rules.ts';
import { readSection } from '../../../src/actors/features/provisioning/plan-changes.ts';
import { alertParts } from '../../../src/actors/features/provisioning/stack/follow-alerts.ts';
import type { Stack } from '../../../src/actors/features/provisioning/stack/follow.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import type { AskBrokers } from '../../../src/cli/common/ask-brokers.ts';
import { recordingRuleKind } from '../../../src/core/alerts/rules/recording-rule.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';
import { answerOf, started } from '../../support/scenes.ts';

const RULE = '/api/v1/alerts/rules/{name}';
const RECORDING = '/api/v1/recording-rules/{name}';
const OWN = { promql: 'up == 7' };

async function scene() {
  const world = await started(1, 1, 1);
  const [id = assert.fail()] = world.ids;
  const routes = brokerRoutes(world.broker(id), world.clockOf(id), world.inspector(id), () => '');
  const callAs =
    (role: Caller['role']) =>
    async (key: string, { params = {}, body }: { params?: Record<string, string>; body?: unknown } = {}) => {
      const { handle } = routes.find(({ method, path }) => `${method} ${path}` === key) ?? assert.fail(key);
      const request = { params, body, query: new URLSearchParams(), headers: {}, caller: { role } as Caller };
      const answer = await answerOf(world, key, Promise.resolve(handle(request)));
      return JSON.parse(JSON.stringify(isReply(answer) ? answer.body : answer));
    };
  const admin = callAs('admin');
  async function stored(): Promise<string[]> {
    const { items } = await readSection(admin as AskBrokers, 'rules');
    return [...items].flatMap(([name, { builtIn }]) => (builtIn === true ? [] : name)).sort();
  }
  return { world, broker: world.broker(id), admin, follower: callAs('rules'), stored };
}

const resource = (namespace: string, alert: string, expr = 'up == 0') => ({
  kind: 'PrometheusRule',
  metadata: { namespace, name: alert.toLowerCase() },
  spec: { groups: [{ name: namespace, rules: [{ alert, expr }] }] },
});

test('the role rules changes only the rules that come from Kubernetes', async () => {
  const { admin, follower } = await scene();
  const fromCluster = { ...OWN, prometheus: { name: 'x', file: 'kubernetes#shop/x' } };
  const denied = (key: string, name: string, body?: object) =>
    assert.rejects(follower(key, { params: { name }, body }), { code: 'PERMISSION_DENIED' });
  for (const path of [RULE, RECORDING]) {
    await admin(`PUT ${path}`, { params: { name: 'mine' }, body: OWN });
    await denied(`PUT ${path}`, 'mine', fromCluster);
    await denied(`DELETE ${path}`, 'mine');
    await denied(`PUT ${path}`, 'x', OWN);
    await follower(`PUT ${path}`, { params: { name: 'x' }, body: fromCluster });
    await denied(`PUT ${path}`, 'x', OWN);
    await follower(`DELETE ${path}`, { params: { name: 'x' } });
  }
  await denied(`PUT ${RULE}`, 'host-offline', fromCluster);
});

test('the role rules neither deletes nor replaces a rule that an admin writes while it is checked', async () => {
  const { world, broker, admin, follower } = await scene();
  const fromCluster = { ...OWN, prometheus: { name: 'x', file: 'kubernetes#shop/x' } };
  const params = { name: 'x' };
  const rules = broker.recordingRules;
  let meanwhile = async () => {};
  const routes = documentRoutes(recordingRuleKind, {
    ...rules,
    async list(request) {
      const listed = await (rules.list(request) as Promise<Listed<never[]>>);
      await meanwhile();
      return listed;
    },
  });
  for (const method of ['DELETE', 'PUT']) {
    const first = await follower(`PUT ${RECORDING}`, { params, body: { ...fromCluster, promql: 'up' } });
    const second = await follower(`PUT ${RECORDING}`, { params, body: fromCluster });
    // Versions are indexes of the log, so a caller can foresee the next one.
    const version = 2 * second.version - first.version;
    meanwhile = async () => void (await rules.put('x', OWN));
    const { handle } = routes.find((route) => route.method === method) ?? assert.fail();
    const body = { ...fromCluster, version };
    const request = { params, body, query: new URLSearchParams(), headers: {}, caller: { role: 'rules' } as Caller };
    await assert.rejects(answerOf(world, method, Promise.resolve(handle(request))), { code: 'ABORTED' });
    assert.equal((await admin(`GET ${RECORDING}`, { params })).version, version);
    await admin(`DELETE ${RECORDING}`, { params });
  }
});

test('the rules of a broken object and of an unread namespace stay, and those of a removed object go', async () => {
  const { admin, follower, stored } = await scene();
  const apply = (objects: ReturnType<typeof resource>[], unread: string[] = []) => {
    const read = objects.map((object) => readRuleObject(object, 30_000));
    return applyRuleObjects(follower as AskBrokers, read, unread, () => {});
  };
  await admin(`PUT ${RULE}`, { params: { name: 'Orders' }, body: OWN });
  assert.deepEqual(await apply([resource('shop', 'Orders'), resource('shop', 'Late'), resource('db', 'Full')]), []);
  assert.deepEqual(await stored(), ['Full', 'Late', 'Orders', 'Orders-shop']);
  assert.deepEqual(await apply([resource('shop', 'Late', 'up ==')], ['db']), []);
  assert.deepEqual(await stored(), ['Full', 'Late', 'Orders']);
  await apply([]);
  assert.deepEqual(await stored(), ['Orders']);
});

test("a stack's rule file with a PrometheusRule keeps its rules when another file changes", async () => {
  const { admin, stored } = await scene();
  const texts: Record<string, string | undefined> = {
    '/prometheus.yml': 'rule_files: [rules/*.yml]',
    '/rules/a.yml': JSON.stringify(resource('shop', 'Orders')),
    '/rules/b.yml': JSON.stringify(resource('db', 'Full').spec),
  };
  // With a known file, the rules do not wait for the first scrapes.
  const applied = { ruleFiles: ['/rules/b.yml'], receivers: [], hasRoutes: false, dashboards: {}, save() {} };
  const stack = { ask: admin, applied, files: { parseRuleFile }, say() {}, warn() {} } as unknown as Stack;
  const config = { path: '/prometheus.yml', version: 3, environment: {}, files: memoryConfigFiles(texts) } as const;
  const [, rules = assert.fail()] = alertParts(stack, config, '');
  async function storedAfterReading(): Promise<string[]> {
    assert.deepEqual(await (await rules.read()).apply(), []);
    return stored();
  }
  assert.deepEqual(await storedAfterReading(), ['Full', 'Orders']);
  texts['/rules/b.yml'] = undefined;
  assert.deepEqual(await storedAfterReading(), ['Orders']);
  texts['/rules/a.yml'] = undefined;
  assert.deepEqual(await storedAfterReading(), []);
});

test.run();
