// How PromQL combines the series that a function of vedette's API has reduced. Rules in Prometheus's API and the charts of the pages agree on it.

/** PromQL has no percentile over the samples of several series. The highest of their percentiles is never below it. */
export function operatorAcross(fn: string): 'min' | 'max' | 'sum' | 'avg' {
  if (fn === 'min') return 'min';
  if (fn === 'max' || /^p\d+$/.test(fn)) return 'max';
  return ['sum', 'count', 'rate', 'irate', 'increase'].includes(fn) ? 'sum' : 'avg';
}
