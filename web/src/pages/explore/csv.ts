// Results as CSV (RFC 4180): a row for each value, and a column for each label. A native histogram has three more columns instead of a value.
import { bucketsText, hasHistograms } from '../../panels/histograms.ts';
import { type Histogram, labelNames, labelOf, type Result } from '../../panels/results.ts';

/** Spreadsheets run a cell that begins like a formula, even in quotes. An apostrophe makes it text. */
const textCell = (text: string): string =>
  `"${(/^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/.test(text) ? `'${text}` : text).replaceAll('"', '""')}"`;

/** How a file writes its cells. */
export interface Dialect {
  readonly separator: string;
  readonly timeHeading: string;
  time(ms: number): string;
  /** @param text a number as Prometheus's API writes it. */
  number(text: string): string;
}

const FOR_PROGRAMS: Dialect = {
  separator: ',',
  timeHeading: 'time',
  time: (ms) => new Date(ms).toISOString(),
  number: (text) => text.replace('+Inf', 'Inf'),
};

/** Spreadsheets read numbers by their locale. Where it has a decimal comma, they expect semicolons. They know no time zones. */
export function forSpreadsheets(locale: string, timeZone: string): Dialect {
  const hasComma = new Intl.NumberFormat(locale, { numberingSystem: 'latn' }).format(0.5).includes(',');
  // Swedish writes times as 2027-01-08 16:45:48, which spreadsheets read in every locale.
  const times = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
  return {
    separator: hasComma ? ';' : ',',
    timeHeading: `time (${timeZone})`,
    time: (ms) => times.format(ms),
    number: (text) =>
      Number.isFinite(Number(text)) ? text.replace('.', hasComma ? ',' : '.') : textCell(text.replace('+', '')),
  };
}

/** The pieces of the file. The first has a byte order mark, without which Excel does not read UTF-8. */
export function csvOf(results: readonly Result[], dialect = FOR_PROGRAMS): string[] {
  const { separator } = dialect;
  const labels = labelNames(results.flatMap(({ series }) => series));
  const first = results.length > 1 ? ['query'] : [];
  const ofHistograms = results.some(({ series }) => series.some(hasHistograms)) ? ['count', 'sum', 'buckets'] : [];
  const own = ['time', ...first, 'value', ...ofHistograms];
  const histogramCells = (one: Histogram) =>
    ['', dialect.number(one.count), dialect.number(one.sum), textCell(bucketsText(one))].join(separator);
  const unused = (name: string): string =>
    own.includes(name) || labels.includes(name) ? unused(`label_${name}`) : name;
  const heads = labels.map((name) => textCell(own.includes(name) ? unused(name) : name));
  const times = new Map<number, string>();
  const rows = results.flatMap(({ series, type, promql }) =>
    series.map((one) => {
      const texts = [...(results.length > 1 ? [promql] : []), ...labels.map((name) => labelOf(one.labels, name))];
      const cells = texts.map((text) => textCell(text) + separator).join('');
      const histograms = new Map(one.histograms);
      return one.samples
        .map(([time, value]) => {
          if (!times.has(time)) times.set(time, dialect.time(Math.round(time * 1000)));
          const histogram = histograms.get(time);
          const plain = type === 'string' ? textCell(value) : dialect.number(value);
          const last = histogram ? histogramCells(histogram) : plain + separator.repeat(ofHistograms.length);
          return `${times.get(time)}${separator}${cells}${last}\r\n`;
        })
        .join('');
    }),
  );
  return [`\uFEFF${[dialect.timeHeading, ...first, ...heads, 'value', ...ofHistograms].join(separator)}\r\n`, ...rows];
}
