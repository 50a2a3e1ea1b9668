// level: slow
// runs: in spare time
// Built-in rules that need an hour of history. The scenarios in scenarios/alerts test the other rules.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { builtInWords } from '../../../src/core/alerts/rules/built-in-words.ts';
import { createEvaluator } from '../../../src/actors/alerts/judge/evaluator.ts';
import { createReadings } from '../../../src/actors/alerts/read/readings.ts';
import type { CallClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { QueryPool } from '../../../src/actors/base/api/query-client.ts';
import { createAlertLog } from '../../../src/core/alerts/alert-log.ts';
import { builtInAlerts, builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import type { Rule } from '../../../src/core/alerts/rules/rule.ts';
import { createControlState } from '../../../src/core/features/control/control-state.ts';
import { invalidArgument } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { parseSelector } from '../../../src/core/data/model/names.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { NO_SAMPLES, routerWithoutReceivers } from '../../support/alert-router.ts';
import { scenarioFiles } from '../../support/scenario-files.ts';

const test = suite('built-in alerts');
const { v1 } = vedette;
const BROKER = 'vedette/b1';
const B1 = 'b1' as BrokerId;
const HOUR = 3_600_000;
const MOUNT = 'system.filesystem.mountpoint';
const LABELS = { 'system.device': 'sda', 'network.interface.name': 'eth0', 'network.io.direction': 'receive' };

/** For each metric: a single value, or its values in steps of five minutes, up to now. The first one fills the rest of the hour. */
type Samples = Readonly<Record<string, number | readonly number[]>>;

const rising = (from: number, to: number): number[] =>
  Array.from({ length: 13 }, (_, step) => from + ((to - from) * step) / 12);

const USUAL: Samples = {
  'system.cpu.utilization': 0.4,
  'system.memory.utilization': 0.6,
  'system.filesystem.utilization': rising(0.8, 0.801),
  'system.filesystem.usage{system.filesystem.state=free}': 2 ** 30,
  'systemd.unit.failed': 0,
  vedette_peers_lost: 0,
  'vedette_write_duration_seconds{quantile=0.5}': 0.05,
  'vedette_query_duration_seconds{quantile=0.5}': 0.1,
  vedette_disk_free_bytes: 5e10,
  'vedette_storage_ready{kind=redis}': 1,
  vedette_storage_memory_ratio: 0.5,
  vedette_acked_rows_total: [1000, 1100],
  vedette_queries_total: [1, 40],
};

const NO_TROUBLE = { leaderlessShards: () => 0, overloadedBrokers: () => 0, refusals: () => [] };

/** The alerts that fired within twenty minutes. */
async function firedIn(samples: Samples, { hasTooManySeries = false, points = 13 } = {}): Promise<string[]> {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const client = {
    async aggregate({ metric, groupBy, hostIds }: vedette.v1.IAggregateRequest) {
      const bySeries = groupBy?.includes('series') === true;
      if (hasTooManySeries && bySeries && hostIds?.length === 0) throw invalidArgument('by', 'too many values');
      const value = { ...USUAL, ...samples }[metric ?? ''];
      if (value === undefined) return v1.AggregateResponse.create({ complete: true });
      const values =
        typeof value === 'number'
          ? [value]
          : [...Array.from({ length: points }, () => value[0] ?? 0), ...value].slice(-points);
      const timestampsMs = values.map((_, at) => clock.now() - (values.length - 1 - at) * (HOUR / 12));
      const host = metric?.startsWith('system') === true ? 'web-1' : BROKER;
      const of = (mount: string) =>
        bySeries
          ? {
              host,
              metric: metric?.split('{')[0] ?? '',
              ...LABELS,
              [MOUNT]: mount,
              ...Object.fromEntries(parseSelector(metric ?? '').labels),
            }
          : { host };
      const series = [{ group: groupBy === undefined ? {} : of('/data'), values, timestampsMs }];
      // Another disk is fuller, but does not grow.
      if (metric === 'system.filesystem.utilization' && bySeries)
        series.push({ group: of('/'), values: values.map(() => 0.92), timestampsMs });
      return v1.AggregateResponse.create({ complete: true, series });
    },
    listHosts: async () =>
      v1.ListHostsResponse.create({
        hosts: [{ hostId: 'web-1', state: 'online', clockSkewMs: 20 }],
        complete: true,
      }),
  } as unknown as CallClient;
  const pool: QueryPool = { call: (ask) => ask(client, 1_000) };
  const log = createAlertLog();
  const fired = new Set<string>();
  const brokers = new Map([[B1, {}]]) as never;
  const evaluator = createEvaluator({
    self: B1,
    isLeading: () => true,
    tokenHosts: () => [],
    excuses: { refresh() {}, excuseOf: () => undefined, mayLackRows: () => false },
    readings: createReadings({
      acceptances: () => new Map(),
      recordingRules: { all: () => [] },
      followerProblems: () => null,
      promql: {
        run: () => Promise.reject(new Error('no rule here is a query')),
        query(text) {
          // The rules about services are queries, and no host here has a service.
          fired.add(`a needless query: ${text}`);
          return Promise.reject(new Error('no rule here is a query'));
        },
      },
      externalLabels: () => Promise.resolve({}),
      pool,
      clock,
      state: { ...createControlState(), brokers },
      ...NO_TROUBLE,
      clocks: () => ({ heard: [B1], doubtedClocks: [] }),
      others: () => [],
      receivers: () => new Map(),
      outcomes: () => new Map(),
      verdicts: () => new Map(),
      checks: () => new Map(),
      upkeep: {
        dashboards: () => new Map(),
        backups: () => new Map(),
        lastOutage: () => undefined,
        isHeld: () => false,
      },
      runs: () => [],
      rules: () => builtInRules,
      alerts: createAlertLog,
      warn: () => {},
    }),
    rules: () => builtInRules,
    router: () => routerWithoutReceivers(clock),
    evidence: NO_SAMPLES,
    recorded: () => log.active,
    recordedMs: () => log.changedMs,
    async record({ alertsChanged }) {
      log.change(1, (alertsChanged?.alerts ?? []) as never);
      for (const { rule, state, text } of log.active.values()) if (state === 'firing') fired.add(`${rule}: ${text}`);
      return true;
    },
    clock,
    inspector: createInspector({ clock }),
    warn: () => {},
  });
  for (let at = 0; at < 400; at++) {
    clock.advance(3_000);
    for (let turn = 0; turn < 3; turn++) await new Promise((resolve) => setImmediate(resolve));
  }
  evaluator.stop();
  return [...fired].map((text) => text.replace(/ \(.*/, '')).sort();
}

const TABLE: readonly [samples: Samples, fired: string[]][] = [
  [{}, []],
  [
    {
      'system.filesystem.utilization': rising(0.8, 0.9),
      'system.filesystem.inodes.utilization': rising(0.5, 0.8),
      'system.disk.weighted_io_time': 12,
      'system.paging.faults{system.paging.fault.type=major}': 800,
      'system.network.errors': 3,
      'system.clock.synchronized': 0,
    },
    [
      'clock-not-synchronized: The clock of web-1 is not synchronized',
      'disk-full-soon: Disk /data of web-1 will be full within a day, with 1 GiB free now',
      'disk-saturated: Requests are piling up at disk sda of web-1',
      'inodes-full-soon: Disk /data of web-1 will run out of inodes within a day',
      'major-faults: Programs on web-1 wait for pages from disk: 800/s',
      'network-errors: Interface eth0 of web-1 has receive errors: 3/s',
    ],
  ],
  [{ vedette_acked_rows_total: [1000, 300] }, ['fewer-rows: The cluster receives rows at 30 % of the usual rate']],
  [{ vedette_acked_rows_total: [1000, 4000] }, ['more-rows: The cluster receives rows at 400 % of the usual rate']],
  [{ vedette_queries_total: [100, 400] }, ['more-queries: The cluster answers queries at 400 % of the usual rate']],
  // In a cluster with few hosts the rate changes all the time, so nothing fires.
  [{ vedette_acked_rows_total: [10, 2] }, []],
  [{ vedette_acked_rows_total: [1, 120] }, []],
];

for (const [samples, fired] of TABLE)
  test(fired[0] ?? `nothing fires with ${JSON.stringify(samples)}`, async () =>
    assert.equal(await firedIn(samples), fired),
  );

test('if there are too many series for a trend of each, a disk that fills up is still named', async () => {
  const fired = await firedIn({ 'system.filesystem.utilization': rising(0.8, 0.9) }, { hasTooManySeries: true });
  assert.match(fired.join(), /^disk-full-soon: Disk \/data of web-1 [^:]*$/);
});

test('disk-full-soon waits for its hour of data', async () => {
  assert.equal(await firedIn({ 'system.filesystem.utilization': rising(0.8, 0.9) }, { points: 11 }), []);
});

const toldOfDisk = async (...percents: number[]) =>
  (await firedIn({ 'system.filesystem.utilization': percents.map((percent) => percent / 100) })).join();

test('a disk that has grown once or twice, as by an installation, will not be full soon', async () => {
  assert.is(await toldOfDisk(60, 70), '');
  assert.is(await toldOfDisk(19.1, 19.2, 21.3, 21.4, 34.5, 34.7, 34.7, 34.8, 34.8, 34.8), '');
});

test('a disk that fills in bursts, or since a quarter of an hour, will be full soon', async () => {
  assert.match(await toldOfDisk(40, 42, 42, 42, 44, 44, 44, 46, 46, 46, 48, 48), 'disk-full-soon');
  assert.match(await toldOfDisk(40, 43, 46, 49), 'disk-full-soon');
});

// test/sim/alerts/service-files.test.ts plays the examples of the rules about services.
test('every other built-in alert fires in a scenario that CI runs', async () => {
  const expectations = (await scenarioFiles()).flatMap(({ scenario }) => scenario.expect);
  const isInScenario = (rule: string) => expectations.some((one) => one.expect === 'alert-once' && one.rule === rule);
  assert.equal(
    builtInAlerts.filter((rule) => !builtInRules.get(rule)?.service && !isInScenario(rule)),
    [],
  );
});

test('each built-in rule has a sentence, which follows a change or is left out', () => {
  for (const rule of builtInRules.values()) assert.match(builtInWords(rule), /^[^{}]+$/, rule.name);
  const changed = (name: string, change: object) => builtInWords({ ...(builtInRules.get(name) as Rule), ...change });
  assert.is(
    changed('disk-full', { threshold: 0.8, forMs: 300_000 }),
    'A file system is more than 80 % full, for 5 min',
  );
  assert.is(changed('disk-full', { when: 'below' }), '');
  assert.is(changed('bond-degraded', { threshold: 1 }), '');
});

test.run();
