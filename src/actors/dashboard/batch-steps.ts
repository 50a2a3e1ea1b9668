// Gathers the steps of a followed host's rows from all brokers, and adds the dashboard's own.
import { map } from 'rxjs';
import { parseHostName } from '../../core/base/ids.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { dashboardRoute } from '../base/api/route.ts';
import type { Json } from '../base/api/table/json.ts';
import { StepLog } from '../query/follow/step-log.ts';
import type { BrokerPool, KnownBroker } from './brokers/broker-pool.ts';
import type { FetchJson } from './cluster-routes.ts';

export function createBatchSteps(pool: BrokerPool, fetchJson: FetchJson, clock: Clock) {
  const log = new StepLog(clock);

  async function ask({ id, httpAddress }: KnownBroker, host: string): Promise<Json<'ProcessSteps'>> {
    const unknown = (why: string) => ({ name: id, steps: [], problem: `${id} ${why}` });
    const path = `/api/v1/batch-steps?host=${encodeURIComponent(host)}`;
    const answer = httpAddress === '' ? null : await fetchJson(httpAddress, path).catch(() => null);
    if (answer === null) return unknown('does not answer');
    const body = answer.body as Partial<Json<'BatchSteps'> & Json<'Failure'>> | null;
    return body?.processes?.[0] ?? unknown(`refuses: ${body?.error?.message ?? `HTTP ${answer.status}`}`);
  }

  const noting: Pick<BrokerPool, 'brokers' | 'subscribe'> = {
    get brokers() {
      return pool.brokers;
    },
    subscribe(request) {
      const source = pool.subscribe(request);
      const note = log.forSubscription(request, 'passed');
      return note === null ? source : { ...source, inbox: source.inbox.pipe(map(note)) };
    },
  };
  const route = dashboardRoute('GET /api/v1/batch-steps', async ({ query }) => {
    const host = parseHostName(query.get('host') ?? '', 'host');
    const own = { name: '', steps: log.follow(host) };
    return { processes: [own, ...(await Promise.all(pool.brokers.map((broker) => ask(broker, host))))] };
  });
  return { pool: noting, route, stop: (): void => log.stop() };
}
