// Whether the cluster has hosts without an agent. Only then must queries ask for their derived figures, which makes them longer.
import { createSignal } from 'solid-js';
import { askOnce } from '../answers/read.ts';
import { request } from '../parts/api.ts';

const KEPT_MS = 60_000;
const MATCH = '{__name__=~"system_(cpu|memory|filesystem)_utilization_ratio", vedette_derived_from!=""}';

/** True until the brokers have answered, because the longer query is right in both cases. */
const [isFound, setFound] = createSignal(true);

export function hasDerived(): boolean {
  const call = { params: { name: 'vedette_derived_from' }, query: { 'match[]': MATCH } };
  askOnce(['derived'], KEPT_MS, (signal) =>
    request('GET /prometheus/api/v1/label/{name}/values', { ...call, signal }),
  ).then(
    ({ data }) => setFound(data.length > 0),
    () => {},
  );
  return isFound();
}
