// The names of metrics, hosts and labels, for warnings about rules. Reading them asks every shard, so lists of rules use a recent answer.
import { BUILT_IN_METRICS } from '../../../core/alerts/rules/built-in.ts';
import type { KnownNames } from '../../../core/alerts/rules/warnings.ts';
import { cached } from '../../../core/base/cached.ts';
import { checkKind } from '../../../core/features/checks/stored-check.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { joinLabels, labelsOfHost } from '../../../core/data/model/labels.ts';
import { NO_HOST, OWN_HOSTS, ownHostOf } from '../../../core/data/model/own-hosts.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { each } from '../../../core/base/work.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { runWork } from '../../../streams/run-work.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import { createFetchHosts } from '../../query/queries/fetch-hosts.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';
import type { ListPorts } from '../read/host-list.ts';
import type { ControlState } from '../../../core/features/control/control-state.ts';

interface NamesPorts extends ListPorts {
  readonly state: ControlState;
}

const RECENT_MS: Millis = 60_000;
/** Longer than a query waits for a missing shard, and short enough for a person at a form. */
const BRIEF_MS: Millis = 3_000;
const NAMES_WITHIN_MS: Millis = 5 * 60 * 1000;

async function readNames({ pool, state, clock }: NamesPorts): Promise<KnownNames> {
  const startTime = toTimestamp(clock.now() - NAMES_WITHIN_MS);
  // A count would hide the unit, which is part of a metric's name in PromQL.
  const request = { metric: '*', function: 'max', groupBy: ['series'], onlyNames: true, startTime };
  const [{ series }, { hosts: all }] = await Promise.all([
    pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs })),
    createFetchHosts(pool)(['*', OWN_HOSTS]),
  ]);
  const counters = new Set<string>();
  const metrics = new Map<string, SeriesDefinition>();
  const labels = new Map<string, Set<string>>();
  const addLabels = (named: Readonly<Record<string, string>>) => {
    for (const [label, value] of Object.entries(named)) labels.set(label, (labels.get(label) ?? new Set()).add(value));
  };
  const add = ({ group, unit, kind }: vedette.v1.IAggregateSeries) => {
    const metric = group?.['metric'] ?? '';
    const isCounter = kind === vedette.v1.MetricKind.COUNTER;
    const first = { metric, labels: {}, unit: unit ?? '', kind: isCounter ? 'counter' : 'gauge' } as const;
    Object.assign(cached(metrics, metric, () => first).labels, group);
    if (isCounter) counters.add(metric);
    addLabels(group ?? {});
  };
  await runWork(each(series, 200, add), clock);
  for (const host of all) for (const { labels: named } of [host, ...host.jobs]) addLabels(named);
  // Rules, silences and receivers select a check as they select a host.
  const checks = state.documents.all(checkKind.name).map(({ name }) => name);
  for (const check of checks) addLabels({ check });
  return {
    metrics: [...new Set([...metrics.keys(), ...BUILT_IN_METRICS])],
    series: [...metrics.values()],
    counters: [...counters],
    hosts: [...all.map(({ hostId }) => hostId), ...[...state.brokers.keys()].map(ownHostOf), NO_HOST, ...checks],
    labels,
    hostLabels: { all: joinLabels(all.map(labelsOfHost)), ofAgents: joinLabels(all.map((host) => host.labels)) },
  };
}

export function createKnownNames(ports: NamesPorts) {
  const { clock } = ports;
  const report = createProblemLog('listing names for the warnings about rules', ports, LASTING_MS);
  let names: KnownNames | null = null;
  let readAt = Number.NEGATIVE_INFINITY;

  /** One read at a time, however many rules are being saved. */
  const enqueue = createQueryQueue({ atOnce: 1, waitingMax: Number.POSITIVE_INFINITY });
  let next: Promise<KnownNames | null> | null = null;

  /** Callers that wait for the same read share it. It begins after their call. Null if the names cannot be read. */
  function read(): Promise<KnownNames | null> {
    readAt = clock.monotonic();
    next ??= Promise.resolve().then(() =>
      enqueue(async () => {
        next = null;
        names = await readNames(ports).catch((error: unknown) => {
          report(describeError(error));
          return null;
        });
        if (names !== null) report('');
        return names;
      }),
    );
    return next;
  }

  return {
    read,
    /** For warnings about something that is already saved. Null if the names take long, as they do in a large fleet. */
    readBriefly: () => withTimeout(clock, BRIEF_MS, 'the names take long', read()).catch(() => null),
    /** Returns the last answer, or null if it is too old. Reads the names again in the background when that is due. */
    recent(): KnownNames | null {
      const age = clock.monotonic() - readAt;
      if (age > 2 * RECENT_MS) names = null;
      if (age > RECENT_MS) void read();
      return names;
    },
  };
}
