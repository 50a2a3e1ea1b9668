// docs/reference/metrics.md. A process has some metrics only with Redis, certificates and so on, so they are read from the source code.
import { readdirSync, readFileSync } from 'node:fs';
import { hostMetrics } from '../../src/core/data/model/host-metrics.ts';
import { promqlName } from '../../src/core/data/prometheus/names.ts';
import { commentsIn } from './comments.ts';
import { code, page, prose, table } from './markdown.ts';

/** `['name', 'gauge', 'Help.', …]`, or `histogramText('name', 'Help.', …)`. */
const DECLARATION = /(?:\[|histogramText\()\s*'(\w+)',\s*(?:'(gauge|counter)',\s*)?(['"])((?:(?!\3).)+\.)\3,/g;
const NAME = /['`](vedette_[^'`]*)['`]/g;

/** The groups of src/actors that do not belong to brokers alone. */
const PROCESSES: Readonly<Record<string, string>> = { base: 'Every process', agent: 'Agents', dashboard: 'Dashboards' };
const ORDER = ['Every process', 'Brokers', 'Dashboards', 'Agents'];

function ownMetrics(): { readonly process: string; readonly row: string[] }[] {
  const files = readdirSync('src/actors', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => ({ file, text: readFileSync(`src/actors/${file}`, 'utf8') }))
    .filter(({ file, text }) => `${file}${text}`.includes('metrics-text.ts'));
  const metrics = files.flatMap(({ file, text }) =>
    [...text.matchAll(DECLARATION)].map(([, name = '', kind = 'histogram', , help = '']) => ({
      name,
      process: PROCESSES[file.split('/')[0] ?? ''] ?? 'Brokers',
      row: [code(name), kind, prose(help)],
    })),
  );
  for (const { file, text } of files)
    for (const [, name] of text.matchAll(NAME))
      if (!metrics.some((metric) => metric.name === name))
        throw new Error(
          `src/actors/${file}: declare ${name} with its whole name: ['name', 'gauge', 'A sentence.', value]`,
        );
  return metrics.sort((a, b) => (a.name < b.name ? -1 : 1));
}

export function metricsPage(): string {
  const comments = commentsIn('src/core/data/model/host-metrics.ts');
  const measured = Object.entries(hostMetrics).map(([metric, { unit, kind }]) => [
    `${code(metric)}<br>${code(promqlName({ metric, unit, kind }))}`,
    code(unit),
    kind,
    prose(comments.get(`hostMetrics.${metric}`) ?? ''),
  ]);
  const own = ownMetrics();
  return page('Metrics', 'src/core/data/model/host-metrics.ts and the metrics that src/actors declares', [
    '## What an agent measures',
    "[The agent](../agent.md) explains how it gets these values. Names and units are those of OpenTelemetry's conventions and of its\n" +
      "Collector, where these have one. A metric without a unit is 1 or 0. Counters count from the host's boot. A value that cannot be read is\n" +
      'missing, or NaN.',
    table(['metric, and its [name in PromQL](../grafana.md#names)', 'unit', 'kind', 'meaning and labels'], measured),
    "## vedette's own metrics",
    'Each process serves these at `/metrics`, and brokers also [report them as a host](../protocol.md#vedettes-own-metrics). Those of\n' +
      'Redis, remote write and certificates are there only if the process uses them.',
    ...ORDER.flatMap((process) => [
      `### ${process}`,
      table(
        ['metric', 'kind', 'meaning'],
        own.filter((metric) => metric.process === process).map(({ row }) => row),
      ),
    ]),
  ]);
}
