// The routes for the dashboard's own metrics and readiness.
import { describeError } from '../../core/base/errors.ts';
import { reply, type Route } from '../base/api/http-route.ts';
import {
  histogramText,
  type Metric,
  metricsText,
  type ProcessFigures,
  processMetrics,
} from '../base/api/metrics-text.ts';
import type { BrokerPool, KnownBroker } from './brokers/broker-pool.ts';
import type { FetchJson } from './cluster-routes.ts';
import { dashboardRoute } from '../base/api/route.ts';
import { commonRoutes } from '../base/api/common-routes.ts';
import type { Json } from '../base/api/table/json.ts';

export interface ProcessRoutesPorts {
  readonly pool: Pick<BrokerPool, 'brokers' | 'durations'>;
  readonly fetchJson: FetchJson;
  readonly processFigures: () => ProcessFigures;
  readonly viewers: () => {
    readonly browsers: number;
    readonly subscriptions: number;
    readonly streams: number;
    readonly liveQueries: number;
  };
}

export function processRoutes({ pool, fetchJson, processFigures, viewers }: ProcessRoutesPorts): Route[] {
  const metrics = (): readonly Metric[] => {
    const { browsers, subscriptions, streams, liveQueries } = viewers();
    return [
      ...processMetrics(processFigures()),
      ['vedette_dashboard_browsers', 'gauge', 'Connected browsers.', browsers],
      ['vedette_dashboard_subscriptions', 'gauge', 'Open subscriptions of browsers.', subscriptions],
      ['vedette_dashboard_streams', 'gauge', 'Streams from brokers that subscriptions share.', streams],
      ['vedette_dashboard_live_queries', 'gauge', 'Aggregates and top k that are pushed to browsers.', liveQueries],
      ['vedette_dashboard_brokers', 'gauge', 'Known brokers.', pool.brokers.length],
    ];
  };
  return [
    ...commonRoutes(
      () =>
        metricsText(metrics()) +
        histogramText('vedette_dashboard_query_duration_seconds', 'Time until brokers answered.', pool.durations),
    ),
    dashboardRoute('GET /readyz', async () => {
      const reasons = await whyNotReady(pool.brokers, fetchJson);
      return reply({ status: reasons.length === 0 ? 200 : 503, body: { ready: reasons.length === 0, reasons } });
    }),
  ];
}

/** The reasons why the dashboard is not ready. It is ready if any broker is, because that one has a quorum and can serve the whole cluster. */
async function whyNotReady(brokers: readonly KnownBroker[], fetchJson: FetchJson): Promise<string[]> {
  const withHttp = brokers.filter(({ httpAddress }) => httpAddress !== '');
  if (withHttp.length === 0) return ['no broker answers'];
  const checks = withHttp.map(async ({ id, httpAddress }): Promise<void> => {
    const { body } = await fetchJson(httpAddress, '/readyz').catch(() => {
      throw new Error(`${id} does not answer`);
    });
    const { ready = false, reasons, error } = body as Partial<Json<'Health'> & Json<'Failure'>>;
    if (!ready) throw new Error(`${id}: ${reasons?.join(', ') ?? error?.message}`);
  });
  return Promise.any(checks).then(
    () => [],
    ({ errors }: AggregateError) => errors.map(describeError),
  );
}
