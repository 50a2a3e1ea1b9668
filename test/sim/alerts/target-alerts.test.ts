// level: slow
// watchdog: 180s
// Alerts about scraped targets and silent jobs, and the labels by which they are routed: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { RunningTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { FEATURES, REQUIRED_FEATURES } from '../../../src/core/features/control/features.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { ServiceDown } from '../../../src/core/host/services/scrape-error.ts';
import { withNewRules } from '../../support/new-rules.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';
import { CALL } from '../../support/calls.ts';

const test = suite('alerts about targets');
const MINUTE = 60_000;
const EVERY_MS = 15_000;
/** Stands for a stale marker, whose bits JavaScript may not keep. */
const STALE = 123.456;
const MACHINE = { node_memory_MemTotal_bytes: 1000, node_memory_MemAvailable_bytes: 500 };

interface Target {
  readonly labels: Readonly<Record<string, string>>;
  readonly page: Record<string, number>;
}

interface Sent {
  readonly text: string;
  readonly state: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

function requestOf(targets: Iterable<Target>, timestamp: number): vedette.v1.IWriteRequest {
  const timeseries = [...targets].flatMap(({ labels, page }) =>
    Object.entries(page['up'] === 0 ? { up: 0 } : page).map(([name, value]) => ({
      labels: Object.entries({ __name__: name, ...labels }).map(([label, text]) => ({ name: label, value: text })),
      samples: [{ timestamp, value }],
    })),
  );
  const bytes = Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish());
  const marker = Buffer.from(Float64Array.of(STALE).buffer);
  for (let found = bytes.indexOf(marker); found >= 0; found = bytes.indexOf(marker))
    bytes.writeBigUInt64LE(0x7ff0000000000002n, found);
  return { body: compressSnappy(bytes) };
}

/** A broker, and a Prometheus that scrapes `targets`. */
async function watched(receivers: Readonly<Record<string, object>> = { ops: {} }, firstFormats = [...FEATURES]) {
  const messages: { readonly to: string; readonly alerts: readonly Sent[] }[] = [];
  const sendMessage: SendMessage = async ({ url }, { body }) =>
    void messages.push({ to: new URL(url).pathname.slice(1), alerts: (JSON.parse(body) as { alerts: Sent[] }).alerts });
  const cluster = createWorld({ brokers: 1, shards: 2, replicas: 1, seed: 1, sendMessage });
  const id = cluster.ids[0] as BrokerId;
  const start = async (readsFormats = [...FEATURES]) => {
    cluster.start(id, { readsFormats });
    await cluster.until('the broker is ready', allReady(cluster));
  };
  await start(firstFormats);
  const alerts = () => cluster.broker(id).alerts;
  const ask = <T>(answer: Promise<T>) => answerOf(cluster, 'the broker answers', answer);
  await cluster.advance(3_000);
  await switchOffRulesWithoutData(cluster, ['system.memory.utilization']);
  for (const [name, fields] of Object.entries(receivers))
    await ask(alerts().putReceiver(name, { url: `https://example.com/${name}`, ...fields }));
  const targets = new Set<Target>();
  const write = (some: Iterable<Target>, timestamp = cluster.clock.now()) =>
    ask(cluster.broker(id).service.write(requestOf(some, timestamp), { forwarded: false, remoteAddress: '' }));
  let told = 0;
  return {
    ...{ cluster, id, alerts, ask, targets, messages, write },
    add(instance: string, labels: Target['labels'], page: Target['page'] = { up: 1 }): Target {
      const target = { labels: { instance, ...labels }, page };
      targets.add(target);
      return target;
    },
    put: (name: string, rule: object) => ask(alerts().putRule(name, rule, undefined)),
    async load(name: string, group: object, more: object = {}) {
      const { imported } = parseRuleFile(JSON.stringify({ groups: [{ name: 'g', ...group }] }), 'a.yml');
      await ask(alerts().putRule(name, { ...imported[0]?.body, ...more }, undefined));
    },
    silence: (silence: object) => ask(alerts().putSilence(null, { for: '1h', ...silence }, undefined)),
    async restart() {
      cluster.crash(id);
      await start();
    },
    /** Scrapes for this time. Returns the messages since the last call, one text for each. */
    async news(ms = MINUTE) {
      for (let passed = 0; passed < ms; passed += EVERY_MS) {
        if (targets.size > 0) await write(targets);
        await cluster.advance(EVERY_MS);
      }
      const some = messages.slice(told);
      told = messages.length;
      const textOf = ({ state, text }: Sent) => (state === 'firing' ? text : `over: ${text}`);
      return some.map(({ to, alerts: sent }) => `${to}: ${sent.map(textOf).sort().join(' + ')}`).sort();
    },
  };
}

test('a label of a target selects it in receivers, silences, rules and Top, in either spelling', async () => {
  const world = await watched({
    db: { match: { labels: { role: 'db' } } },
    eu: { match: { labels: { 'cloud.region': 'eu' }, matchers: ['job="pg"'] } },
    others: { match: { matchers: ['job!="pg"'] } },
  });
  const { add, news, cluster, id } = world;
  const full = { ...MACHINE, node_memory_MemAvailable_bytes: 1, up: 1 };
  add('db-1', { job: 'node', role: 'db', cloud_region: 'eu' }, full);
  add('db-1', { job: 'pg' });
  add('db-2', { job: 'node', role: 'db', rack: 'r2' }, full);
  add('web-1', { job: 'node', role: 'web' }, full);
  await world.silence({ labels: { rack: 'r2' } });
  const message = '{host} is full';
  await world.put('memory-high', { window: '30s', for: '0s', message });
  assert.equal(await news(), ['db: db-1 is full', 'eu: db-1 is full', 'others: web-1 is full']);
  const top = vedette.v1.TopKRequest.create({ metric: 'system.memory.utilization', by: 'avg', k: 9 });
  top.labelFilters = { 'cloud.region': 'eu', role: 'db' };
  const { rows } = await world.ask(cluster.broker(id).service.topK(top, CALL));
  assert.equal(
    rows?.map(({ hostId }) => hostId),
    ['db-1'],
  );
});

test("a page that names its host's agent is no second host, so a full memory and an outage are told once", async () => {
  const world = await watched();
  const { add, news, cluster } = world;
  await world.put('memory-high', { window: '30s', for: '0s', message: '{host} is full' });
  const { agent } = startAgent(cluster, 'web-1', 1);
  const { page } = add('web-1:9100', { job: 'node' }, { ...MACHINE, node_memory_MemAvailable_bytes: 1, up: 1 });
  assert.equal(await news(), ['ops: web-1:9100 is full']);
  page['vedette_agent_info'] = 1;
  assert.match((await news(2 * MINUTE)).join(), /^ops: over: web-1:9100[^,]*$/);
  agent.stop();
  page['up'] = 0;
  assert.match((await news(2 * MINUTE)).join(), /^ops: web-1 is offline[^,+]*$/);
});

test('a dead exporter with the labels of --node-metrics does not page at every scrape', async () => {
  const { add, news, write, cluster } = await watched();
  startAgent(cluster, 'web-1', 1);
  const { labels } = add('web-1', { job: 'node' });
  async function withExporter(scrapes: number): Promise<string[]> {
    const told = [];
    for (let scrape = 0; scrape < scrapes; scrape++) {
      await write([{ labels, page: { up: 0 } }]);
      await cluster.advance(EVERY_MS);
      told.push(...(await news(EVERY_MS)));
    }
    return told;
  }
  await news();
  assert.is((await withExporter(3)).at(-1), 'ops: A scrape of web-1 fails (job node)');
  assert.equal(await withExporter(8), []);
  assert.equal(await news(2 * MINUTE), ['ops: over: A scrape of web-1 fails (job node)']);
});

test('an alert is matched by the labels of its series, and a silence must cover all that fail', async () => {
  const { add, news, put, silence } = await watched({ pay: { match: { labels: { queue: 'pay' } } } });
  const queues = ['pay', 'mail'].map((queue) => add('worker', { job: 'work', queue }, { waiting: 0 }));
  await put('long', { metric: 'waiting', fn: 'max', window: '20s', threshold: 9, message: '{host} is behind' });
  await silence({ labels: { queue: 'mail' } });
  for (const { page } of queues) page['waiting'] = 10;
  assert.match((await news()).join(), /^pay: worker is behind/);
});

test('target-down names the job; a machine that is down sends one message', async () => {
  const { add, news, silence } = await watched({ ops: { match: { labels: { alertname: 'host-offline' } } }, all: {} });
  const [api, quiet] = [add('api:80', { job: 'api' }), add('quiet:80', { job: 'api' })];
  const [node, app] = [add('nas', { job: 'node' }, { ...MACHINE, up: 1 }), add('nas', { job: 'app' })];
  await silence({ rules: ['host-offline'], hosts: ['quiet:80'] });
  assert.equal(await news(30_000), []);
  api.page['up'] = quiet.page['up'] = 0;
  assert.equal(await news(), ['all: A scrape of api:80 fails (job api)', 'ops: A scrape of api:80 fails (job api)']);
  app.page['up'] = 0;
  assert.equal(await news(), ['all: A scrape of nas fails (job app)']);
  app.page['up'] = 1;
  assert.equal(await news(), ['all: over: A scrape of nas fails (job app)']);
  app.page['up'] = 0;
  assert.equal(await news(EVERY_MS), []);
  node.page['up'] = 0;
  const text = 'nas is offline, or its exporters are down: all its scrapes fail';
  assert.equal(await news(2 * MINUTE), [`all: ${text}`, `ops: ${text}`]);
  app.page['up'] = node.page['up'] = 1;
  assert.equal(await news(), [`all: over: ${text}`, `ops: over: ${text}`]);
});

test("a user's up == 0 is sent in place of the built-in alerts, to the receivers that get it", async () => {
  const { add, news, load, messages, alerts } = await watched({ shop: {}, ops: {} });
  const annotations = { summary: '{{ $labels.instance }} fails', runbook_url: 'https://example.com/run' };
  const rule = { alert: 'InstanceDown', expr: 'up == 0', for: '2m', labels: { team: 'shop' }, annotations };
  await load('InstanceDown', { interval: '1m', rules: [rule] }, { to: ['shop'] });
  const both = [add('api:80', { job: 'api' }), add('nas', { job: 'node' }, { ...MACHINE, up: 1 })];
  const set = (up: number) => both.forEach(({ page }) => void (page['up'] = up));
  const toShop = (texts: readonly string[]) => texts.filter((text) => text.startsWith('shop'));
  await news(30_000);
  set(0);
  const sent = await news(4 * MINUTE);
  assert.equal(toShop(sent), ['shop: api:80 fails + nas fails (job=node)']);
  assert.match(sent.join(), /ops: A scrape of api:80 fails.*nas is offline/);
  const builtIn = alerts()
    .list()
    .alerts.filter((alert) => alert.rule !== 'InstanceDown');
  assert.equal(
    builtIn.map(({ replacedBy }) => replacedBy),
    [['InstanceDown'], ['InstanceDown']],
  );
  const [first] = messages.find(({ to }) => to === 'shop')?.alerts ?? [];
  assert.equal([first?.labels['team'], first?.annotations['runbook_url']], ['shop', annotations.runbook_url]);
  set(1);
  assert.not.match(toShop(await news(2 * MINUTE)).join(), /offline|scrape of/);
  // A failure that is shorter than the user's `for` is no news.
  set(0);
  await news(90_000);
  set(1);
  assert.equal(toShop(await news(2 * MINUTE)), []);
  assert.not.match(JSON.stringify(messages.filter(({ to }) => to === 'shop')), /offline|scrape of/);
});

test('deployments, imports and removed jobs raise no alert', async () => {
  const { add, news, targets, write, cluster } = await watched();
  const old = ['a1', 'a2'].map((instance) => add(instance, { job: 'shop' }, { requests_total: 1 }));
  const [lost, removed] = [add('p1', { job: 'pods' }), add('p2', { job: 'pods' })];
  const imported = { labels: { instance: 'old', job: 'legacy' }, page: { up: 1 } };
  for (const ago of [60, 30, 2, 1]) await write([imported], cluster.clock.now() - ago * MINUTE);
  await news();
  for (const target of [...old, lost]) targets.delete(target);
  await news(2 * MINUTE);
  for (const instance of ['b1', 'b2']) add(instance, { job: 'shop' }, { requests_total: 1 });
  targets.delete(removed);
  await write([{ ...removed, page: { up: STALE } }]);
  assert.equal(await news(6 * MINUTE), []);
});

test('when Prometheus dies, one alert names its jobs; it outlasts a restart, and a person can end it', async () => {
  const { add, news, targets, restart, alerts, ask, messages } = await watched();
  const machines = ['n1', 'n2'].map((instance) => add(instance, { job: 'node' }, { ...MACHINE, up: 1 }));
  add('api:80', { job: 'api' });
  await news();
  targets.clear();
  assert.equal(await news(7 * MINUTE), ['ops: No samples arrive from the jobs api, node']);
  await restart();
  for (const machine of machines) targets.add(machine);
  assert.equal(await news(), []);
  const active = alerts().list().alerts;
  assert.equal(
    active.map(({ rule, text }) => `${rule}: ${text}`),
    ['job-silent: No samples arrive from the job api'],
  );
  await ask(alerts().end(active[0]?.id ?? ''));
  assert.match((await news()).join('|'), /^ops: over: No samples arrive from the job api[^|]*$/);
  assert.equal(alerts().list().alerts, []);
  assert.equal(
    messages.map((message) => message.alerts[0]?.labels),
    [{ job: 'api,node' }, { job: 'api,node' }],
  );
});

test('when one of two senders of a job dies, one alert names it, and it hides no host of the other', async () => {
  const { add, news, targets, messages } = await watched();
  const machine = (instance: string, prometheus: string) =>
    add(instance, { job: 'node', prometheus }, { ...MACHINE, up: 1 });
  const [lost, other] = [
    [machine('n1', 'eu'), machine('n2', 'eu'), add('api:80', { job: 'api', prometheus: 'eu' })],
    machine('n3', 'us'),
  ];
  await news(2 * MINUTE);
  for (const target of lost) targets.delete(target);
  assert.equal(await news(7 * MINUTE), ['ops: No samples arrive from the jobs api, node (prometheus=eu)']);
  assert.equal(messages[0]?.alerts[0]?.labels, { job: 'api,node', prometheus: 'eu' });
  other.page['up'] = 0;
  assert.equal(await news(), ['ops: n3 is offline, or its exporters are down: all its scrapes fail']);
  for (const target of lost) targets.add(target);
  assert.match((await news()).join('|'), /^ops: over: No samples arrive from the job[^|]*$/);
});

test('a replica of Prometheus that dies is named, but not one that returns under a new name', async () => {
  const { add, news, targets } = await watched();
  const scraped = (job: string, replica: string) => add(`${job}:80`, { job, replica });
  const [dead, renamed] = [scraped('api', 'a'), scraped('shop', 'pod-1')];
  for (const job of ['api', 'shop']) scraped(job, 'b');
  await news(2 * MINUTE);
  scraped('shop', 'pod-2');
  await news(30_000);
  for (const target of [dead, renamed]) targets.delete(target);
  assert.equal(await news(7 * MINUTE), ['ops: No samples arrive from the job api (replica=a)']);
});

test("a user's rule on vedette.host.offline fires for targets, and replaces target-down", async () => {
  const { add, news, put, targets } = await watched();
  await put('gone', { metric: 'vedette.host.offline', threshold: 0.5, labels: { role: 'db' }, message: '{host} left' });
  const [down, silent] = ['down', 'silent', 'fine'].map((name) => add(name, { job: 'pg', role: 'db' }));
  await news(30_000);
  if (down !== undefined) down.page['up'] = 0;
  assert.equal(await news(), ['ops: down left']);
  if (silent !== undefined) targets.delete(silent);
  assert.equal(await news(6 * MINUTE), ['ops: silent left']);
});

test('a silence or a silenced rule for one job does not hide a dead machine', async () => {
  const { add, news, silence, load } = await watched();
  await load('AppDown', { rules: [{ alert: 'AppDown', expr: 'up{job="app"} == 0' }] });
  const scraped = [add('db', { job: 'node' }, { ...MACHINE, up: 1 }), add('db', { job: 'app' })];
  await silence({ labels: { job: 'app' } });
  assert.equal(await news(), []);
  for (const { page } of scraped) page['up'] = 0;
  assert.match((await news(4 * MINUTE)).join(), /^ops: db is offline/);
});

test('a rule about offline hosts with the label `*` also watches hosts without that label', async () => {
  const { add, news, put } = await watched();
  await put('gone', {
    metric: 'vedette.host.offline',
    threshold: 0.5,
    labels: { role: '*' },
    message: '{host} is gone',
  });
  const { page } = add('shop', { job: 'app' });
  await news();
  page['up'] = 0;
  assert.match((await news(2 * MINUTE)).join(), 'shop is gone');
});

test(
  'a found Caddy that stops has `up` 0, and is one message before, during and after the upgrade',
  withNewRules(['caddy'], async () => {
    const { cluster, id, news, restart, put } = await watched({ ops: {} }, [...REQUIRED_FEATURES]);
    let isUp = true;
    startAgent(cluster, 'web', 0, 15_000);
    const target = new RunningTarget(
      {
        key: 'caddy',
        job: 'caddy',
        url: 'caddy',
        isLoopback: true,
        labels: { instance: 'web', job: 'caddy', port: '2019' },
        discoveredLabels: {},
        intervalMs: EVERY_MS,
        timeoutMs: EVERY_MS,
        namesError: true,
        async *read() {
          if (!isUp) throw new ServiceDown('caddy', new Error('it does not listen'), ['caddy_up']);
          yield 'caddy_up 1\n';
        },
      },
      {
        clock: cluster.clock,
        warn() {},
        signal: new AbortController().signal,
        record(_, bodies) {
          for (const body of bodies)
            cluster
              .broker(id)
              .service.write({ body, format: vedette.v1.WriteFormat.REMOTE_WRITE_2 }, CALL)
              .catch(() => {});
        },
      },
    );
    async function newsWhile(state: 'up' | 'down', ms = 1.5 * MINUTE): Promise<string> {
      isUp = state === 'up';
      return (await news(ms)).join('\n');
    }
    const SCRAPE = /^ops: A scrape of web fails [^+\n]*$/;
    await newsWhile('up', MINUTE);
    assert.match(await newsWhile('down'), SCRAPE);
    await restart();
    assert.is(await newsWhile('down', 2 * MINUTE), '');
    assert.match(await newsWhile('up'), /^ops: over: A scrape[^+\n]*$/);
    assert.equal([await newsWhile('down', EVERY_MS), await newsWhile('up', 3 * MINUTE)], ['', '']);
    assert.is(await newsWhile('down'), 'ops: Caddy on web is down');
    assert.is(await newsWhile('up'), 'ops: over: Caddy on web is down');
    await put('caddy-down', { metric: 'caddy_up{port=2020}' });
    assert.match(await newsWhile('down'), SCRAPE);
    await newsWhile('up');
    await put('caddy-down', { off: true });
    assert.match(await newsWhile('down'), SCRAPE);
    target.stop();
  }),
);

test.run();
