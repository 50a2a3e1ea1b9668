// `vedette storage verify|repair`: compares Redis with the brokers, host by host.

import { setTimeout as sleep } from 'node:timers/promises';
import type { BrokerPool } from '../../actors/dashboard/brokers/broker-pool.ts';
import { createComparison } from '../../actors/storage/redis/compare.ts';
import { compareHosts, type Findings } from '../../actors/storage/redis/compare-hosts.ts';
import type { Redis } from '../../actors/storage/redis/open-redis.ts';
import { adminDefinition } from '../../actors/transports/grpc/grpc-definitions.ts';
import { NEEDS_LOGIN } from '../../actors/transports/redis-reasons.ts';
import { didYouMean } from '../../core/base/text/did-you-mean.ts';
import { hasCode, invalidArgument, unavailable, VedetteError } from '../../core/base/errors.ts';
import type { ClusterId, HostId } from '../../core/base/ids.ts';
import { parseStorageUrl, type RedisStorage, storageName } from '../../core/base/net/storage-url.ts';
import { countText, parseAddresses, shortList } from '../../core/base/text/units.ts';
import { createInspector } from '../../streams/charts/inspector.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { withTimeout } from '../../streams/time/with-timeout.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { adminClientOf, adminCredentialsOf, credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { patientPool, showWaitsWith } from '../common/patience.ts';
import { openProgress } from '../common/print/progress.ts';
import { randomName } from '../common/process/process.ts';
import { redisOf } from '../run/broker/redis.ts';
import { cell, table } from '../common/print/table.ts';
import { SUMMARIES } from '../summaries.ts';
import { printAnswer } from '../common/print/output.ts';

const ACTIONS = ['verify', 'repair'];

export const storageCommand: Command = {
  name: 'storage',
  summary: SUMMARIES.storage,
  words: ACTIONS.join(' | '),
  flags: {
    storage: {
      value: 'URL',
      help: 'the Redis to check; needed if it has a password (default: the one that the brokers use)',
    },
    brokers: brokersFlag,
    ...credentialFlags,
    json: { help: 'print JSON' },
  },
  run: runStorage,
};

/** Rows of the last few seconds are not compared, because they may not be in Redis yet. */
const SETTLED_S = 5;
/** Rows that expire this soon are not compared, because they may expire during the comparison. */
const EXPIRING_S = 15;
const PAUSE_MS = 2_000;
const ATTEMPTS = 5;
const CONNECT_MS = 10_000;
/** The timeout for comparing or repairing one host. */
const HOST_MS = 30_000;
/** A page of a large host takes seconds. The next broker is tried after this many times the usual wait. */
const PAGE_TIMEOUT_FACTOR = 12;

interface Report extends Findings {
  readonly storage: string;
  readonly hosts: number;
}

async function runStorage(values: Values): Promise<number> {
  const [action = '', ...rest] = values.words;
  if (!ACTIONS.includes(action) || rest.length > 0) {
    const hint = rest.length > 0 ? '' : didYouMean(action, ACTIONS, '');
    throw invalidArgument('words', `vedette storage takes verify or repair${hint}`);
  }
  const url = values.optional('storage');
  const chosen = url === undefined ? null : redisIn(url);
  const clock = createRealClock();
  const random = createRandom(randomName());
  const seeds = parseAddresses(values.text('brokers'), 'brokers');
  const progress = openProgress();
  showWaitsWith(progress.say);
  progress.say('asking the brokers for their storage');
  const { cluster, brokerStorage } = await askBrokers(values).catch((error: unknown) => {
    progress.end();
    throw error;
  });
  const storage = { ...(chosen ?? brokerStorage), ttlMs: brokerStorage.ttlMs };
  const brokers = patientPool(seeds, adminCredentialsOf(values));
  const redis = redisOf(storage, { id: 'verify', clock, random, inspector: createInspector({ clock }) });
  try {
    progress.say(`connecting to ${storageName(storage)}`);
    await untilConnected(redis);
    progress.say('reading the list of hosts');
    const hosts = await retryWhileUnavailable(() => allHosts(brokers));
    if (hosts.length > 0) await retryWhileUnavailable(() => checkStorage(redis, brokerStorage));
    let pages = 0;
    const ask = createComparison({
      cluster,
      store: redis.store,
      async ask(request) {
        const page = await brokers.call(
          (client, deadlineMs, signal) => client.getMetrics(request, { deadlineMs, signal }),
          PAGE_TIMEOUT_FACTOR,
          { hedges: false },
        );
        pages++;
        return page;
      },
    });
    const findings = await compareHosts({
      ...ask,
      hosts,
      isRepairing: action === 'repair',
      range() {
        const now = Math.floor(Date.now() / 1000);
        return { fromSecond: now - storage.ttlMs / 1000 + EXPIRING_S, toSecond: now - SETTLED_S };
      },
      pause: () => sleep(PAUSE_MS),
      progress: progress.say,
      // A large host takes minutes, so the wait goes on for as long as rows arrive.
      async withTimeout(result) {
        for (;;) {
          const before = pages;
          try {
            return await withTimeout(clock, HOST_MS, `no result within ${HOST_MS / 1000} s`, result);
          } catch (error) {
            if (pages === before) throw error;
          }
        }
      },
    });
    progress.end();
    const report: Report = { storage: storageName(storage), hosts: hosts.length, ...findings };
    printAnswer(values, report, () => textOf(report));
    return report.differences.length + report.unread.length === 0 ? 0 : 1;
  } finally {
    progress.end();
    redis.stop();
    brokers.stop();
  }
}

function redisIn(url: string): RedisStorage {
  const storage = parseStorageUrl(url);
  if (storage.kind === 'redis') return storage;
  throw invalidArgument('storage', `--storage ${url} is not a Redis URL: use redis://HOST:PORT, or omit the flag`);
}

async function retryWhileUnavailable<T>(run: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await run();
    } catch (error) {
      if (attempt === ATTEMPTS || !hasCode(error, 'UNAVAILABLE')) throw error;
      await sleep(PAUSE_MS);
    }
  }
}

/** Returns the id of the cluster, and the Redis that it writes to. */
async function askBrokers(values: Values): Promise<{ cluster: ClusterId; brokerStorage: RedisStorage }> {
  const admin = adminClientOf(values);
  try {
    const { clusterId, storage } = await admin.ask(adminDefinition.GetStatus, {});
    if (!storage?.url)
      throw new VedetteError('FAILED_PRECONDITION', 'the brokers do not use Redis: start them with --storage URL');
    return { cluster: clusterId as ClusterId, brokerStorage: redisIn(storage.url) };
  } finally {
    admin.close();
  }
}

async function untilConnected({ primary, replicas, storage }: Redis): Promise<void> {
  const until = performance.now() + CONNECT_MS;
  while (primary.state !== 'ready' || (replicas !== null && replicas.state !== 'ready')) {
    const needsPassword = primary.reason.startsWith(NEEDS_LOGIN);
    if (performance.now() > until || needsPassword) {
      if (primary.state === 'ready') return;
      throw unavailable(`${storageName(storage)}: ${primary.reason.replace(/\.$/, '') || 'no response'}`);
    }
    await sleep(20);
  }
}

/** If this Redis is empty and the brokers use another one, it is most likely the wrong one. */
async function checkStorage({ store, storage }: Redis, brokerStorage: RedisStorage): Promise<void> {
  const [checkedName, brokersName] = [storageName(storage), storageName(brokerStorage)];
  if (checkedName === brokersName) return;
  const hosts = await new Promise<readonly HostId[]>((resolve, reject) => {
    store.hosts((error, names) =>
      error === null ? resolve(names) : reject(unavailable(`${checkedName}: ${error.message}`)),
    );
  });
  if (hosts.length > 0) return;
  throw new VedetteError(
    'FAILED_PRECONDITION',
    `${checkedName} has no keys that start with ${storage.prefix} (the brokers write to ${brokersName})`,
  );
}

async function allHosts(brokers: Pick<BrokerPool, 'call'>): Promise<HostId[]> {
  const hosts: HostId[] = [];
  let pageToken = '';
  do {
    const page = await brokers.call((client, deadlineMs) => client.listHosts({ pageToken }, { deadlineMs }));
    if (!page.complete) throw unavailable(`the list of hosts is incomplete: ${page.incompleteReason}`);
    hosts.push(...page.hosts.map(({ hostId }) => (hostId ?? '') as HostId));
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return hosts;
}

function textOf({ storage, hosts, seconds, repaired, differences, unread }: Report): string {
  const compared = hosts - unread.length;
  const result =
    differences.length > 0
      ? `${countText(differences.length, 'host differs', 'hosts differ')}`
      : compared > 0
        ? repaired > 0
          ? `${countText(repaired, 'host')} differed, and ${repaired === 1 ? 'was' : 'were'} rewritten`
          : 'no difference'
        : '';
  const lines = [
    `${countText(compared, 'host')}, ${countText(seconds, 'row')} compared with ${storage}${result && `: ${result}`}`,
    ...(repaired === 0 || differences.length === 0
      ? []
      : [`${countText(repaired, 'other host was', 'other hosts were')} rewritten`]),
  ];
  const [first] = unread;
  if (first !== undefined) {
    const named = unread.map(({ host }) => host);
    lines.push(`could not read ${shortList(named, NAMED_HOSTS)}: ${first.reason}`);
  }
  if (differences.length === 0) return `${lines.join('\n')}\n`;
  const rows = differences.map(({ host, missing, different, extra }) => [
    cell(host),
    cell(missing.length),
    cell(different.length),
    cell(extra.length),
  ]);
  return `${lines.join('\n')}\n\n${table(['host', 'missing', 'different', 'extra'], rows)}`;
}

const NAMED_HOSTS = 5;
