// The routes for queries, on the dashboard and on every broker.
import type { Clock } from '../../../streams/time/clock.ts';
import type { Route } from '../../base/api/http-route.ts';
import { explainRoutes } from '../explain/explain-routes.ts';
import { aggregateRoutes } from '../queries/aggregate-routes.ts';
import { hostMetricsRoutes } from '../queries/host-metrics.ts';
import { programRoutes } from '../queries/program-routes.ts';
import { prometheusRoutes } from './prometheus-routes.ts';
import type { QueryPool } from '../../base/api/query-client.ts';

export const queryRoutes = (pool: QueryPool, clock: Clock): Route[] => [
  ...hostMetricsRoutes(pool, clock),
  ...aggregateRoutes(pool, clock),
  ...programRoutes(pool, clock),
  ...explainRoutes(pool, clock),
  ...prometheusRoutes(pool, clock),
];
