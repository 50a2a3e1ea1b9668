// Queries for both Prometheus and vedette, over the series of same-answers.test.ts.

const SELECTORS = [
  'temperature',
  'temperature{room="attic"}',
  'requests_total{code=~"2.."}',
  '{__name__=~"temperature|queue"}',
];

const COUNTER_FUNCTIONS = ['rate', 'increase', 'irate', 'resets', 'delta'];
const OVER_TIME = ['avg', 'min', 'max', 'sum', 'count', 'stddev', 'stdvar', 'last', 'present'];
const AGGREGATIONS = ['sum', 'avg', 'min', 'max', 'count', 'stddev', 'stdvar', 'group'];
const MATH = [
  'abs',
  'ceil',
  'floor',
  'exp',
  'ln',
  'log2',
  'log10',
  'sqrt',
  'sgn',
  'sin',
  'cos',
  'tan',
  'atan',
  'sinh',
  'cosh',
];
const MATH_MORE = ['tanh', 'asinh', 'deg', 'rad', 'round'];
const DATES = ['minute', 'hour', 'day_of_week', 'day_of_month', 'day_of_year', 'days_in_month', 'month', 'year'];
const ARITHMETIC = ['+', '-', '*', '/', '%', '^'];
const COMPARISONS = ['==', '!=', '<', '<=', '>', '>='];

export const QUERIES: readonly string[] = [
  ...SELECTORS,
  ...SELECTORS.map((selector) => `${selector} offset 5m`),
  ...SELECTORS.map((selector) => `count(${selector})`),
  'temperature @ end()',
  'temperature @ start() offset 1m',
  'ended',
  'timestamp(temperature)',
  'timestamp(temperature offset 1m)',
  'temperature > temperature offset 5m * 1.01',
  'temperature - temperature @ start() / 2',
  ...COUNTER_FUNCTIONS.flatMap((fn) => ['1m', '5m', '13m'].map((range) => `${fn}(requests_total[${range}])`)),
  ...OVER_TIME.flatMap((fn) => ['1m', '10m'].map((range) => `${fn}_over_time(temperature[${range}])`)),
  ...['changes', 'deriv', 'idelta'].map((fn) => `${fn}(temperature[5m])`),
  ...[0, 0.3, 0.5, 0.99, 1].map((share) => `quantile_over_time(${share}, temperature[10m])`),
  'predict_linear(temperature[10m], 3600)',
  'predict_linear(temperature[10m] offset 3m, 60)',
  'absent_over_time(ended[2m])',
  'absent(nothing{a="b", c=~"d"})',
  ...AGGREGATIONS.flatMap((op) => [
    `${op}(requests_total)`,
    `${op} by (instance) (requests_total)`,
    `${op} without (code) (queue)`,
  ]),
  ...[0.1, 0.5, 0.9].map((share) => `quantile by (room) (${share}, temperature)`),
  ...['topk', 'bottomk'].flatMap((op) => [`${op}(2, temperature)`, `${op} by (room) (1, temperature)`]),
  'count_values("value", floor(queue / 10))',
  ...MATH.map((fn) => `${fn}(temperature)`),
  ...MATH_MORE.map((fn) => `${fn}(temperature)`),
  ...DATES.flatMap((fn) => [`${fn}()`, `${fn}(queue * 1000000)`]),
  'round(temperature, 0.5)',
  'clamp(temperature, 10, 20)',
  'clamp_min(temperature, 15)',
  'clamp_max(temperature, 15)',
  ...ARITHMETIC.flatMap((op) => [
    `temperature ${op} 2`,
    `3 ${op} temperature`,
    `temperature ${op} on (instance) group_left queue`,
  ]),
  ...COMPARISONS.flatMap((op) => [
    `queue ${op} 20`,
    `queue ${op} bool 20`,
    `requests_total ${op} on (instance) group_left queue`,
  ]),
  'temperature and on (instance) (queue > 20)',
  'temperature unless on (instance) (queue > 20)',
  'queue > 20 or temperature',
  '-temperature',
  // Version 2 does not remove the name after atan2.
  'max by (room) (temperature atan2 2)',
  ...['10m', '1h'].map((range) => `sum by (code) (increase(requests_total[${range}]))`),
  ...['max', 'min', 'avg'].map((op) => `${op} without (instance, job) (rate(requests_total[2m]))`),
  'count by (instance) (rate(requests_total[5m]) > 0.5)',
  'ended or queue',
  'stddev_over_time(rate(requests_total{code="200"}[1m])[10m:1m])',
  '-queue ^ 2',
  'rate(requests_total{code="500"}[5m]) / ignoring (code) rate(requests_total{code="200"}[5m])',
  'sum by (instance) (rate(requests_total[5m])) * on (instance) group_left (room) temperature{room="attic"}',
  'sum(rate(requests_total{code=~"5.."}[5m])) / sum(rate(requests_total[5m])) * 100',
  ...[0.1, 0.5, 0.95, 0.999].map((share) => `histogram_quantile(${share}, rate(took_seconds_bucket[5m]))`),
  'histogram_quantile(0.9, sum by (le) (rate(took_seconds_bucket[10m])))',
  'rate(took_seconds_sum[5m]) / rate(took_seconds_count[5m])',
  'max_over_time(rate(requests_total[1m])[10m:30s])',
  'avg_over_time(sum by (instance) (queue)[5m:1m])',
  'sum_over_time((queue > 20)[10m:])',
  'min_over_time(temperature[5m:20s] offset 2m)',
  'label_replace(temperature, "floor", "$1", "room", "(.).*")',
  'label_join(temperature, "place", "/", "instance", "room")',
  'scalar(queue{instance="host-1"}) + time()',
  'vector(1) + vector(time())',
  'sort_desc(queue)',
  'pi() * 2 ^ 3',
  '1 > bool 2',
  '"text"',
];
