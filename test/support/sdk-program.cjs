// A program that counts with OpenTelemetry's real SDK, from the packages of scripts/npm-libraries.mjs. Its argument is JSON:
//
//   resource, isDelta, url   the attributes, the temporality, and where it exports to
//   add                      a script: it adds this much, and ends. Otherwise it adds the number on each line of its input, until that ends
//
// After each line, it exports, and prints a line. A line may also name the label `status`: `40 500`.
const { createRequire } = require('node:module');
const { join } = require('node:path');
const { createInterface } = require('node:readline');

const load = createRequire(join(__dirname, '../../.cache/opentelemetry/node_modules/'));
const { OTLPMetricExporter } = load('@opentelemetry/exporter-metrics-otlp-proto');
const { resourceFromAttributes } = load('@opentelemetry/resources');
const { AggregationType, MeterProvider, PeriodicExportingMetricReader } = load('@opentelemetry/sdk-metrics');

const { resource, isDelta, url, add } = JSON.parse(process.argv[2]);
if (isDelta) process.env.OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE = 'delta';
if ('process.pid' in resource) resource['process.pid'] = process.pid;

// The exporter repeats a request until this time is over. It is longer than by default, for a busy machine.
const timeoutMillis = 60_000;
const exporter = new OTLPMetricExporter({ url, timeoutMillis });
const provider = new MeterProvider({
  resource: resourceFromAttributes(resource),
  views: [{ instrumentName: 'wait', aggregation: { type: AggregationType.EXPONENTIAL_HISTOGRAM } }],
  readers: [
    new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 600_000, exportTimeoutMillis: timeoutMillis }),
  ],
});
const meter = provider.getMeter('test');
const adds = meter.createCounter('adds');
const histograms = [meter.createHistogram('size'), meter.createHistogram('wait')];
const level = meter.createUpDownCounter('level');

function count(amount, status) {
  if (amount === 0) return;
  adds.add(amount, { status });
  level.add(amount);
  for (let at = 0; at < amount; at++) for (const histogram of histograms) histogram.record(1 + (at % 7), { status });
}

async function main() {
  if (add !== undefined) count(add, '200');
  else
    for await (const line of createInterface({ input: process.stdin })) {
      const [amount, status = '200'] = line.split(' ');
      count(Number(amount), status);
      await provider.forceFlush();
      process.stdout.write('exported\n');
    }
  await provider.shutdown();
}

void main();
