// Results as CSV (RFC 4180): a row for each value, and a column for each label.
import { labelNames, labelOf, type Result } from '../../panels/results.ts';

/** Spreadsheets run a cell that begins like a formula, even in quotes. An apostrophe makes it text. */
const textCell = (text: string): string =>
  `"${(/^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/.test(text) ? `'${text}` : text).replaceAll('"', '""')}"`;

/** The pieces of the file. The first has a byte order mark, without which Excel does not read UTF-8. */
export function csvOf(results: readonly Result[]): string[] {
  const labels = labelNames(results.flatMap(({ series }) => series));
  const own = ['time', ...(results.length > 1 ? ['query'] : []), 'value'];
  const unused = (name: string): string =>
    own.includes(name) || labels.includes(name) ? unused(`label_${name}`) : name;
  const heads = labels.map((name) => textCell(own.includes(name) ? unused(name) : name));
  const times = new Map<number, string>();
  const rows = results.flatMap(({ series, type, promql }) =>
    series.map((one) => {
      const texts = [...(results.length > 1 ? [promql] : []), ...labels.map((name) => labelOf(one.labels, name))];
      const cells = texts.map((text) => `${textCell(text)},`).join('');
      return one.samples
        .map(([time, value]) => {
          if (!times.has(time)) times.set(time, new Date(Math.round(time * 1000)).toISOString());
          return `${times.get(time)},${cells}${type === 'string' ? textCell(value) : value.replace('+Inf', 'Inf')}\r\n`;
        })
        .join('');
    }),
  );
  return [`\uFEFF${[...own.slice(0, -1), ...heads, 'value'].join()}\r\n`, ...rows];
}
