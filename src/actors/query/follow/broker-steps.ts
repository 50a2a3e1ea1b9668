// Notes the steps of a followed host's rows in a broker. Sessions and subscriptions know a row by its time, and Raft knows only entries.
// The step `applied` has both.
import type { Subscription } from 'rxjs';
import { type HostId, type LogIndex, shardGroup } from '../../../core/base/ids.ts';
import { type LogView, termAt } from '../../../machines/raft/log-view.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import { mapSink } from '../../../streams/sink.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { Gatherer } from '../../storage/ingest/gatherer.ts';
import type { BrokerStorage } from '../../storage/redis/broker-storage.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { raftSteps } from './raft-steps.ts';
import { StepLog } from './step-log.ts';

interface BrokerStepsPorts {
  readonly directory: Directory;
  readonly storage: () => BrokerStorage;
  readonly inspector: Inspector;
  readonly clock: Clock;
}

export function createBrokerSteps({ directory, storage, inspector, clock }: BrokerStepsPorts) {
  const log = new StepLog(clock);

  function watch(host: HostId, shard: Shard): Subscription {
    const transitionsOf = (chart: string) =>
      inspector.follow(`${directory.self}/${chart}/${shardGroup(shard.id)}`).transitions;
    let entries: LogView | undefined;
    let inRedis: LogIndex = Number.POSITIVE_INFINITY;
    const raft = consume(transitionsOf('raft'), (transition) => {
      entries = transition.after.context.log;
      for (const step of raftSteps(transition)) log.note(host, step);
    });
    const applied = consume(shard.applied, ({ index, rows: all }) => {
      const rows = all.flatMap((each) => (each.host === host ? each.timestamps : []));
      const term = entries && termAt(entries, index);
      if (rows.length > 0 && term) log.note(host, { step: 'applied', rows, entry: { index, term } });
    });
    const writer = consume(transitionsOf('writer'), ({ event }) => {
      const index = storage().indexOf(shard.id, host) ?? 0;
      // An earlier leader may have written an entry, so only those count by which this write has advanced.
      if (event.type === 'taken') inRedis = index;
      if (event.type !== 'written') return;
      for (const { step, entry } of [...(log.hosts.get(host)?.steps ?? [])])
        if (step === 'applied' && entry && entry.index > inRedis && entry.index <= index)
          log.note(host, { step: 'written', entry });
    });
    raft.add(applied);
    raft.add(writer);
    return raft;
  }

  return {
    stepsOf(host: HostId): Json<'ProcessSteps'> {
      const shard = directory.shards.get(directory.shardOf(host));
      const steps = log.follow(host, () => shard && watch(host, shard));
      const own = new Set(steps.map(({ step, entry }) => step === 'applied' && entry?.index));
      const { kind, reason } = storage().status();
      return {
        name: directory.self,
        // An entry that is not applied yet may belong to any host, and this broker may die before it knows.
        steps: steps.filter(({ entry }) => !entry || own.has(entry.index) || entry.index > (shard?.appliedIndex ?? 0)),
        replicas: directory.replicasOf(directory.shardOf(host)),
        ...(kind === 'redis' && { redisProblem: reason }),
      };
    },
    aroundRouter: (router: Gatherer): Gatherer => ({
      submit(shard, proposal, done, sender) {
        if (log.hosts.size === 0) return router.submit(shard, proposal, done, sender);
        const note = (step: string): void => {
          for (const { host, timestamps } of proposal.rows) log.note(host, { step, rows: timestamps });
        };
        const noted: typeof done = (error, refused) => {
          if (error === null) note('stored');
          done(error, refused);
        };
        note('received');
        return router.submit(shard, proposal, noted, sender);
      },
    }),
    aroundSink(...[request, sink, { forwarded }]: Parameters<MonitorService['subscribe']>): typeof sink {
      const note = log.forSubscription(request, forwarded ? 'relayed' : 'published');
      return note === null ? sink : mapSink(sink, note);
    },
    stop: (): void => log.stop(),
  };
}
