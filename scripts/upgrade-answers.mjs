// Compares the answers about the past (upgrade-past.mjs) with those that the release gave before the upgrade.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { until } from './upgrade-processes.mjs';

/** Sums may be added in another order. */
const TOLERANCE = 1e-9;
const PAUSE_MS = 250;

const SQL = [
  `select host, metric, labels, unit, kind, count(*) as n, sum(value) as sum, bit_xor(hash(time, value))::varchar as hash
   from samples where metric like 'past%' group by all order by all`,
  `select host, metric, labels, count(*) as n, sum(count) as count, sum(sum) as sum, min(min) as min, max(max) as max
   from minutes where metric like 'past%' group by all order by all`,
];
const COUNT = `select count(*) as n from samples where metric like 'past%'`;

function pathsFor({ startMs, endMs }) {
  const seconds = `start=${startMs / 1000}&end=${endMs / 1000}`;
  const range = (query) => `/prometheus/api/v1/query_range?query=${encodeURIComponent(query)}&${seconds}&step=1800`;
  const aggregate = (rest) => `/api/v1/aggregate?hosts=past-*&start=${startMs}&end=${endMs}&${rest}`;
  const middleMs = (startMs + endMs) / 2;
  const rows = (host) => `/api/v1/hosts/${host}/metrics?start=${middleMs - 600_000}&end=${middleMs + 600_000}`;
  return [
    range('past_queue'),
    range('sum by (instance) (rate(past_jobs_total[30m]))'),
    range('count_over_time(past_ratio[30m])'),
    range('max_over_time(past_load[30m])'),
    range('avg_over_time(past_thirds[30m])'),
    range('increase(past_requests_total[30m])'),
    `/prometheus/api/v1/query?query=${encodeURIComponent('past_ratio[2h]')}&time=${middleMs / 1000 + 3600}`,
    `/prometheus/api/v1/label/pod/values?${seconds}`,
    aggregate('metric=past*&fn=count&by=host,metric'),
    aggregate('metric=past.load,past_queue&fn=avg&by=host&step=1h'),
    aggregate('metric=past.thirds,past_ratio&fn=max&by=host&step=1001s'),
    aggregate('metric=past.requests,past_jobs_total&fn=increase&by=host&step=1h'),
    rows('past-1'),
    rows('past-often:9100'),
  ];
}

const sortedBy = (items, keyOf) =>
  items.toSorted((a, b) => JSON.stringify(keyOf(a)).localeCompare(JSON.stringify(keyOf(b))));

/** Returns null if the answer says that it is incomplete. @throws if there is none. */
async function ask(address, path) {
  const response = await fetch(`http://${address}${path}`, { signal: AbortSignal.timeout(30_000) });
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
  const { complete, warnings = [], data, series, timestamps, columns } = await response.json();
  if (complete === false || warnings.length > 0) return null;
  if (data !== undefined) return data.result === undefined ? data : sortedBy(data.result, ({ metric }) => metric);
  if (series !== undefined) return series;
  return { timestamps, columns: sortedBy(columns, ({ metric, labels }) => [metric, labels]) };
}

/** Returns '' if there is no difference. */
function firstDifference(expected, found, path = '') {
  if (typeof expected === 'object' && typeof found === 'object' && expected !== null && found !== null) {
    for (const key of new Set([...Object.keys(expected), ...Object.keys(found)])) {
      const difference = firstDifference(expected[key], found[key], `${path}/${key}`);
      if (difference !== '') return difference;
    }
    return '';
  }
  const size = Math.abs(Number.parseFloat(expected));
  // Times must be exact.
  const isNear = size < 1e9 && Math.abs(Number.parseFloat(expected) - Number.parseFloat(found)) < TOLERANCE * size;
  return expected === found || isNear ? '' : `${path} was ${JSON.stringify(expected)}, and is ${JSON.stringify(found)}`;
}

async function sqlAt(cluster, id, program, queries = SQL) {
  const command = [join(program, 'bin/vedette.mjs'), 'sql', '--json', '--data', join(cluster.work, id)];
  const outputs = await Promise.all(queries.map((sql) => promisify(execFile)(process.execPath, [...command, sql])));
  return outputs.map(({ stdout }) => stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line))));
}

/** Records the answers of the release, once all brokers have the past in files. */
export async function recordAnswers(cluster, brokers, old, range, check) {
  const paths = pathsFor(range);
  const expected = new Map();
  await until('the release has no complete answers', async () => {
    for (const path of paths) expected.set(path, await ask(cluster.httpOf('b1'), path));
    return [...expected.values()].every((answer) => answer !== null);
  });
  // One query at a time leaves the processor to the brokers that write those files.
  for (const id of brokers)
    await until(`${id} has not written the past to files`, async () => {
      const [[{ n }]] = await sqlAt(cluster, id, old, [COUNT]);
      if (n !== range.samples) throw new Error(`they have ${n} of ${range.samples} samples`);
      return true;
    });
  const tables = await sqlAt(cluster, brokers[0], old);
  const isEmpty = (answer) => (answer.timestamps ?? answer).length === 0;
  const empty = paths.filter((path) => isEmpty(expected.get(path)));
  check(`the release has ${range.samples} samples of two days in files`, empty.length === 0, empty.join('\n'));

  /** Returns 'incomplete', a difference, or ''. */
  async function compare(id, path) {
    const found = await ask(cluster.httpOf(id), path);
    if (found === null) return 'incomplete';
    const difference = firstDifference(expected.get(path), found);
    return difference && `${id} ${path}: ${difference}`;
  }

  return {
    /** Every broker must give each answer whole. @param programs those that run `vedette sql`, by broker. */
    async checkAll(when, programs) {
      const differences = [];
      for (const id of brokers)
        for (const path of paths) {
          await until(`${id} has no complete answer to ${path}`, async () => {
            const difference = await compare(id, path);
            differences.push(difference === 'incomplete' ? '' : difference);
            return difference !== 'incomplete';
          });
        }
      for (const [id, program] of Object.entries(programs))
        differences.push(firstDifference(tables, await sqlAt(cluster, id, program), `${id} sql `));
      const evidence = differences.filter((one) => one !== '').join('\n');
      check(`${when}, PromQL, aggregates, rows and SQL answer as before`, evidence === '', evidence);
    },
    /** Asks the brokers in turn, until `stop`. An answer may fail or say that it is incomplete, but it must not differ. */
    keepAsking() {
      const counts = { equal: 0, incomplete: 0 };
      const differences = new Set();
      let isStopped = false;
      async function askOnce(id, path) {
        const difference = await compare(id, path);
        if (difference === 'incomplete') counts.incomplete++;
        else if (difference === '') counts.equal++;
        else differences.add(difference);
      }
      const asking = (async () => {
        for (let turn = 0; !isStopped; turn++) {
          await askOnce(brokers[turn % brokers.length], paths[turn % paths.length]).catch(() => {});
          await sleep(PAUSE_MS);
        }
      })();
      const stop = () => {
        isStopped = true;
        return asking;
      };
      return {
        stop,
        async check() {
          await stop();
          const { equal, incomplete } = counts;
          check(
            `during the upgrade, ${equal} answers were equal, ${incomplete} said that they were incomplete, and ${differences.size} differed`,
            differences.size === 0 && equal > 0,
            [...differences].join('\n'),
          );
        },
      };
    },
  };
}
