// Reads and changes the documents about names, and asks for the hosts and samples from which they follow.
import { unavailable } from '../../../core/base/errors.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { isMissingData } from '../../../core/data/promql/warnings.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { bodyOf, type HostNames, type NameFacts, nameKind } from '../../../core/features/names/host-names.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { DocumentPorts } from '../../cluster/control/document-store.ts';
import type { Promql } from '../../query/promql/promql.ts';
import { createFetchHosts, type HostAnswer } from '../../query/queries/fetch-hosts.ts';

export interface NamePorts extends DocumentPorts {
  readonly names: HostNames;
  readonly pool: QueryPool;
  /** The hosts that the alerts have fetched. They cost nothing, but may be old or incomplete, so they only tell when to ask. */
  readonly listedHosts: () => Iterable<HostAnswer>;
  readonly promql: Pick<Promql, 'query'>;
}

export type NameStore = ReturnType<typeof createNameStore>;

/** The questions throw VedetteError UNAVAILABLE rather than give a partial answer, which could hide a clone or a writer. */
export function createNameStore({ names, state, change, caughtUp, clock, pool, promql, listedHosts }: NamePorts) {
  const fetchHosts = createFetchHosts(pool);
  return {
    names,
    clock,
    caughtUp,
    listedHosts,
    /** Nothing may be written before this is true. */
    hasFormat: (): boolean => state.features.has('release-0.8'),

    /** @param version the one from which the change was decided. @throws VedetteError ABORTED if there is a newer one. */
    async write(name: HostId, changed: NameFacts, version = names.versionOf(name)): Promise<void> {
      const body = bodyOf({ ...names.of(name), ...changed });
      await change({ documentChanged: { kind: nameKind.name, name, version, body } });
    },

    async allHosts() {
      const { hosts, complete, reason } = await fetchHosts([]);
      if (!complete) throw unavailable(reason);
      return hosts;
    },

    /** Null if there is none, or if it is deleted. */
    async host(id: string): Promise<vedette.v1.IHost | null> {
      const answer = await pool.call((client, deadlineMs) => client.listHosts({ hostIds: [id] }, { deadlineMs }));
      if (!answer.complete) throw unavailable(answer.incompleteReason);
      return answer.hosts.find(({ hostId, state }) => hostId === id && state !== 'retired') ?? null;
    },

    async ask(query: string) {
      const at = Math.floor(clock.now());
      const { value, warnings } = await promql.query(query, { startMs: at, endMs: at, stepMs: 0 }, { isRule: true });
      if (warnings.some(isMissingData)) throw unavailable('some shards cannot be read');
      const series = value.type === 'vector' ? value.series : [];
      return series.map(({ labels, values }) => ({ labels, value: values[0] ?? Number.NaN }));
    },
  };
}
