// Asks Prometheus or vedette, and compares their answers.

export interface Answer {
  readonly warnings?: readonly string[];
  readonly data?: { readonly resultType: string; readonly result: unknown };
  readonly error?: string;
}
type Sample = readonly [time: number, value: string];
interface Histogram {
  readonly count: string;
  readonly sum: string;
  /** The first item says which bounds belong to the bucket. */
  readonly buckets?: readonly (readonly [edges: number, lower: string, upper: string, count: string])[];
}
type HistogramSample = readonly [time: number, histogram: Histogram];
interface ResultSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly value?: Sample;
  readonly values?: readonly Sample[];
  readonly histogram?: HistogramSample;
  readonly histograms?: readonly HistogramSample[];
}

export async function ask(url: string, path: string, parameters: Readonly<Record<string, string>>): Promise<Answer> {
  const response = await fetch(`${url}/api/v1/${path}`, { method: 'POST', body: new URLSearchParams(parameters) });
  return (await response.json()) as Answer;
}

function* figuresOf({ count, sum, buckets = [] }: Histogram): Iterable<readonly [name: string, value: string]> {
  yield ['count', count];
  yield ['sum', sum];
  for (const [at, bucket] of buckets.entries())
    for (const [place, name] of ['edges', 'lower bound', 'upper bound', 'count'].entries())
      yield [`${name} of bucket ${at}`, String(bucket[place])];
}

/** The samples by series and time. A histogram has an entry for each of its figures. */
export function samplesOf({ data, error }: Answer): Map<string, string> {
  if (data === undefined) return new Map([['error', error ?? '']]);
  if (data.resultType === 'scalar' || data.resultType === 'string')
    return new Map([[data.resultType, String(data.result)]]);
  const found = new Map<string, string>();
  for (const { metric, value, values, histogram, histograms } of data.result as readonly ResultSeries[]) {
    const name = JSON.stringify(Object.entries(metric).sort(([a], [b]) => (a < b ? -1 : 1)));
    for (const [time, text] of values ?? (value === undefined ? [] : [value])) found.set(`${name} at ${time}`, text);
    for (const [time, one] of histograms ?? (histogram === undefined ? [] : [histogram]))
      for (const [figure, text] of figuresOf(one)) found.set(`${name} at ${time}: the ${figure}`, text);
  }
  return found;
}

/** The first difference, or ''. @param tolerance is relative. */
export function difference(expected: Answer, actual: Answer, tolerance = 1e-9): string {
  const [expectedSamples, actualSamples] = [samplesOf(expected), samplesOf(actual)];
  for (const [key, value] of expectedSamples) {
    const other = actualSamples.get(key);
    if (other === undefined) return `${key} should be ${value}, and is missing`;
    const [a, b] = [Number(value), Number(other)];
    const isClose = value === other || Math.abs(a - b) <= tolerance * Math.max(1e-3, Math.abs(a));
    if (!isClose) return `${key} should be ${value}, not ${other}`;
  }
  const extra = [...actualSamples.keys()].find((key) => !expectedSamples.has(key));
  return extra === undefined ? '' : `${extra} should not be there`;
}
