// No small request is expensive: its items are counted before it is decoded, and so are the aliases of a file.
// level: slow
import { readdirSync } from 'node:fs';
import protobuf from 'protobufjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { readYaml as readScenario } from '../../../scenarios/engine/yaml-file.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { parseBrowserMessage } from '../../../src/actors/dashboard/live/browser-messages.ts';
import { createSampleIntake } from '../../../src/actors/storage/protocols/sample-intake.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { readDocuments } from '../../../src/actors/base/stores/yaml-documents.ts';
import { readYaml as readConfig } from '../../../src/cli/common/files/yaml.ts';
import { describeError, type VedetteError } from '../../../src/core/base/errors.ts';
import { checkJsonSize } from '../../../src/core/base/text/json-size.ts';
import { limits } from '../../../src/core/base/limits.ts';
import * as generated from '../../../src/core/data/proto/proto.ts';
import { type Decoder, protoSize } from '../../../src/core/data/proto/proto-size.ts';
import { ReportingHosts } from '../../../src/core/data/protocols/reporting-hosts.ts';
import { KnownSeries } from '../../../src/core/data/protocols/scrape/known-series.ts';
import { Scrape } from '../../../src/core/data/protocols/scrape/scrape.ts';
import { finish } from '../../../src/core/base/work.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';

const test = suite('sizes of requests');
const { REMOTE_WRITE_1, REMOTE_WRITE_2, OTLP_PROTOBUF, OTLP_JSON } = generated.vedette.v1.WriteFormat;

const field = (number: number, ...parts: (Uint8Array | string)[]): Uint8Array =>
  protobuf.Writer.create()
    .uint32(8 * number + 2)
    .bytes(Buffer.concat(parts.map((part) => Buffer.from(part))))
    .finish();
const times = (count: number, bytes: Uint8Array): Uint8Array => Buffer.alloc(count * bytes.length, bytes);
const attribute = (number: number, key: string, value: string) =>
  field(number, field(1, key), field(2, field(1, value)));
const metric = (kind: number, points: Uint8Array) => field(1, field(2, field(2, field(1, 'm'), field(kind, points))));
const [GAUGE, HISTOGRAM, EXPONENTIAL] = [5, 9, 10];
const VALUE = Uint8Array.of(0x21, 0, 0, 0, 0, 0, 0, 0, 0);

/** Returns the number of stored samples, or the message of an error that gets the status 413. */
async function write(format: generated.vedette.v1.WriteFormat, body: Uint8Array, heapBytes = 512 * 2 ** 20) {
  const acceptedTimes = () => ({ now: 0, pastMaxMs: 1, futureMaxMs: 1 });
  const intake = createSampleIntake({
    sink: { acceptedTimes, store: async () => null },
    ...{ hosts: new ReportingHosts(), intern: schemaOf, clock: createRealClock(), random: createRandom('sizes') },
    heapBytes,
  });
  try {
    return String((await intake.write({ format, body }, {})).stored);
  } catch (error) {
    const { code, field: name, message } = error as VedetteError;
    assert.equal([code, name], ['RESOURCE_EXHAUSTED', 'body'], message);
    return message;
  } finally {
    intake.stop();
  }
}

const typesIn = (parent: protobuf.NamespaceBase): protobuf.Type[] =>
  parent.nestedArray.flatMap((one) => [
    ...(one instanceof protobuf.Type ? [one] : []),
    ...(one instanceof protobuf.Namespace ? typesIn(one) : []),
  ]);

test('each item of every repeated field in proto/ counts, also in a packed one', () => {
  const root = new protobuf.Root();
  root.resolvePath = (_, file) => `proto/${file}`;
  root.loadSync(readdirSync('proto', { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.proto')));
  // No broker receives the list of health.
  const types = typesIn(root.resolveAll() as protobuf.Root).filter(
    ({ fullName }) => !/^\.google|HealthListResponse/.test(fullName),
  );
  const fields = types.flatMap(({ fieldsArray }) => fieldsArray);
  assert.ok(fields.length > 500);
  for (const { fullName, parent, id, repeated, map, type, resolvedType } of fields) {
    const path = (parent?.fullName ?? '').slice(1).split('.');
    const decoder = path.reduce((outer, name) => Reflect.get(outer, name) as object, generated as object) as Decoder;
    const sizeOf = (bytes: Uint8Array) => finish(protoSize(decoder, bytes, Number.POSITIVE_INFINITY));
    const isMessage = resolvedType instanceof protobuf.Type;
    assert.not.ok(map && isMessage, `${fullName}: protoSize does not look into the values of a map`);
    if (map || isMessage) assert.ok(sizeOf(times(100, field(id))) >= 100 * 64, fullName);
    else if (repeated && /string|bytes/.test(type)) assert.ok(sizeOf(times(100, field(id))) >= 100 * 24, fullName);
    else if (repeated) assert.ok(sizeOf(field(id, new Uint8Array(8_000))) >= 1_000 * 16, fullName);
  }
});

test('OTLP with too many items of any kind is refused', async () => {
  const empty = (count: number) => times(count, field(1));
  for (const [body, reason] of [
    [metric(HISTOGRAM, empty(8_000_000)), /200000 items in one list/],
    [times(40, metric(HISTOGRAM, empty(100_000))), /more than 160 MiB of memory/],
    [times(3, metric(GAUGE, empty(70_000))), /200000 data points/],
    [empty(60_000), /50000 resources/],
    [field(1, field(1, empty(30_000))), /20000 attributes in one resource/],
    [field(1, field(1, field(1, field(2, field(5, empty(300_000)))))), /items in one list/],
    [metric(EXPONENTIAL, field(1, field(8, field(2, new Uint8Array(16_000_000))))), /of memory/],
    [metric(HISTOGRAM, field(1, field(6, new Uint8Array(8 * 30_000)))), /20000 buckets/],
  ] as const)
    assert.match(await write(OTLP_PROTOBUF, body), reason);
  const points = `{"histogram":{"dataPoints":[${'{},'.repeat(100_000)}{}]}}`;
  const json = `{"resourceMetrics":[{"scopeMetrics":[{"metrics":[${Array(10).fill(points).join()}]}]}]}`;
  assert.match(await write(OTLP_JSON, Buffer.from(json)), /of memory/);
});

test('a large batch of a Collector is stored, unless its new series would fill the heap', async () => {
  const common = Array.from({ length: 8 }, (_, at) => attribute(7, `attribute.${at}`, 'a usual value'));
  const points = Array.from({ length: 8_192 }, (_, at) => field(1, VALUE, attribute(7, 'id', `${at}`), ...common));
  const body = metric(GAUGE, Buffer.concat(points));
  assert.is(await write(OTLP_PROTOBUF, body), '8192');
  assert.match(await write(OTLP_PROTOBUF, body, 8 * 2 ** 20), /new series of the request take more than 2 MiB/);
});

test('remote write with too many symbols, series or histograms is refused', async () => {
  assert.match(await write(REMOTE_WRITE_2, compressSnappy(times(1_100_000, field(4)))), /1000000 symbols/);
  const series = field(1, field(1, field(1, '__name__'), field(2, 'a')));
  assert.match(await write(REMOTE_WRITE_1, compressSnappy(times(510_000, series))), /500000 series/);
  const histograms = field(
    1,
    field(1, field(1, '__name__'), field(2, 'a')),
    times(60_000, field(4, Uint8Array.of(0x20, 0x7f))),
  );
  assert.match(await write(REMOTE_WRITE_1, compressSnappy(histograms)), /50000 native histograms/);
});

test('JSON may be neither too deep nor too wide; brackets in texts do not count', () => {
  const deep = `{"op":"ping","id":${'['.repeat(100_000)}${']'.repeat(100_000)}}`;
  assert.throws(() => parseBrowserMessage(deep), /nested more than 200 deep/);
  assert.throws(() => checkJsonSize(`[${'{},'.repeat(20_000)}{}]`, 'body'), /too many items/);
  checkJsonSize(JSON.stringify({ text: `\\"${'[{,'.repeat(300_000)}`, hosts: Array(20_000).fill('web-1') }), 'body');
});

test('every kind of YAML file refuses deep nesting, and aliases that stand for too much', () => {
  const thrown = (read: () => unknown): string => {
    try {
      return JSON.stringify(read()).slice(0, 200);
    } catch (error) {
      return describeError(error);
    }
  };
  const doubled = Array.from({ length: 40 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`);
  const chained = Array.from({ length: 300 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}]`);
  for (const read of [readDocuments, readConfig, (text: string) => readScenario(text, 'file', (value) => value)])
    for (const [text, reason] of [
      [`a: &a ${'x'.repeat(500_000)}\nb: [${'*a, '.repeat(90)}]`, /more than 32 MiB/],
      [['a0: &a0 x', ...doubled].join('\n'), /more than 32 MiB/],
      [['a0: &a0 x', ...chained].join('\n'), /more than 200 deep/],
      ['a: &a [*a]', /inside its own anchor/],
      [`a: ${'['.repeat(300)}${']'.repeat(300)}`, /more than 200 deep/],
      [`a: ${'['.repeat(5_000)}${']'.repeat(5_000)}`, /more than 200 deep/],
      ['a: &a { b: c }\nd: *a', /"d":\{"b":"c"\}/],
    ] as const)
      assert.match(
        thrown(() => read(text)),
        reason,
      );
});

test('a scraped line with too many labels costs only itself', () => {
  const labels = Array.from({ length: 1_001 }, (_, at) => `a${at}="b"`);
  const scrape = new Scrape({ known: new KnownSeries({}), number: 1, at: 0, limits: limits.scrape });
  finish(scrape.read(`wide{${labels.join()}} 1\nnarrow 1\n`));
  finish(scrape.finish(1, () => {}));
  assert.match(scrape.problems.join(), /^1 .*more than 1000 labels/);
});

test.run();
