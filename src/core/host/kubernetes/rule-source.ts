// Marks the rules that come from the PrometheusRules of a cluster. The rules of a file have an absolute path in the same field.
import { objectOf, textOf } from '../../base/text/loose-json.ts';

export const CLUSTER_SOURCE = 'kubernetes';
/** The name under which `vedette alerts follow` reports its problems to the list of targets. */
export const FOLLOWER_HOST = 'prometheus-rules';

/** @param key `NAMESPACE/NAME`. */
export const sourceOf = (key: string): string => `${CLUSTER_SOURCE}#${key}`;

/** Returns the `NAMESPACE/NAME` of the PrometheusRule behind an alert rule or a recording rule, or null. */
export function objectBehind(rule: unknown): string | null {
  const file = textOf(objectOf(objectOf(rule)['prometheus'])['file']);
  return file.startsWith(sourceOf('')) ? file.slice(sourceOf('').length) : null;
}
