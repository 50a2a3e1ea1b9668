// level: full
// Sources of targets that are odd or too large. Each costs only itself.
import { strict as assert } from 'node:assert';
import { resolve, sep } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import type { ScrapedTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';

const FILE = '/etc/prometheus.yml';
const GOOD = { static_configs: [{ targets: ['good:1'] }] };
const HTTP = { http_sd_configs: [{ url: 'http://sd/', refresh_interval: '5s' }] };
const FILES = { file_sd_configs: [{ files: ['sd/*'] }] };
const DOCKER = { docker_sd_configs: [{ host: 'http://docker' }] };

const times = <T>(count: number, make: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => make(n));
const addresses = (count: number) => times(count, (n) => `t${n}:1`);
const manyLabels = (count: number) => Object.fromEntries(times(count, (n) => [`l${n}`, 'v']));
const LONG_LABEL = { targets: addresses(5_000), labels: { note: 'x'.repeat(200_000) } };
const MANY_LABELS = { targets: addresses(10_000), labels: manyLabels(5_000) };

/** On Windows, a problem names `/etc/a` as `C:\etc\a`. */
const withSlashes = (text: string) => text.replaceAll(resolve('/'), '/').replaceAll(sep, '/');

/** @param texts files by their paths, and answers by their URLs. */
async function found(job: object, texts: Record<string, string> = {}, version: 2 | 3 = 2) {
  const clock = createVirtualClock();
  texts[FILE] = JSON.stringify({ scrape_configs: [{ job_name: 'a', ...job }] });
  const log: string[] = [];
  let targets: readonly ScrapedTarget[] = [];
  const config = watchConfig(
    {
      clock,
      version,
      path: FILE,
      environment: {},
      files: memoryConfigFiles(texts),
      warn: (line) => log.push(line),
      say: (line) => log.push(line),
      resolveDns: () => Promise.resolve([]),
      async *fetchPage(url) {
        yield await Promise.resolve(texts[url] ?? '[]');
      },
    },
    (all) => (targets = all),
  );
  async function pass() {
    for (let step = 0; step < 60; step++) await setImmediate(clock.advance(100));
    const instances = targets.map(({ labels }) => labels['instance']).sort();
    return { targets, instances, log, pass, problem: withSlashes(config.problem()) };
  }
  return pass();
}

test('an answer whose labels multiply is a problem of its source, which keeps its last targets', async () => {
  for (const groups of [[LONG_LABEL], [MANY_LABELS], times(300_000, () => ({})), [{ targets: addresses(300_000) }]]) {
    const texts = { 'http://sd/': '[{"targets": ["old:1"]}]' };
    const { pass } = await found({ ...GOOD, ...HTTP }, texts);
    texts['http://sd/'] = JSON.stringify(groups);
    const { instances, problem } = await pass();
    assert.deepEqual(instances, ['good:1', 'old:1']);
    assert.match(problem, /^http_sd http:\/\/sd\/: .*more than/);
  }
});

test('so are a file, a static group and the containers of Docker', async () => {
  const files = { '/etc/sd/1.json': JSON.stringify([LONG_LABEL]), '/etc/sd/2.yml': '- targets: [good:1]' };
  const container = {
    Names: ['/a'],
    Labels: manyLabels(2_000),
    Ports: times(2_000, (n) => ({ Type: 'tcp', PrivatePort: n })),
    NetworkSettings: { Networks: Object.fromEntries(times(2_000, (n) => [`n${n}`, { IPAddress: '10.0.0.1' }])) },
  };
  for (const [job, texts, source] of [
    [FILES, files, '/etc/sd/1.json'],
    [{ static_configs: [LONG_LABEL, ...GOOD.static_configs] }, {}, 'static_configs'],
    [{ ...GOOD, ...DOCKER }, { 'http://docker/containers/json': JSON.stringify([container]) }, 'docker_sd'],
  ] as const) {
    const { instances, problem } = await found(job, { ...texts });
    assert.deepEqual(instances, ['good:1']);
    assert.match(problem, new RegExp(`${source}.*more than 64 MiB`));
  }
});

test('a large YAML file is read in parts, and a mistake keeps its line', async () => {
  const group = (n: number) => `- targets: [t${n}:1]\n  # ${'x'.repeat(400_000)}\n`;
  const text = times(6, group).join('');
  assert.deepEqual((await found(FILES, { '/etc/sd/1.yml': text })).instances, addresses(6));
  assert.match((await found(FILES, { '/etc/sd/1.yml': `${text}- target: []` })).problem, /1.yml:13: .*"target"/);
  const { problem } = await found(FILES, { '/etc/sd/1.yml': `- targets: [${'a,'.repeat(8_000_000)}]` });
  assert.match(problem, /has a group of more than 1 MiB; write it as JSON/);
});

test('a large YAML file may have its list indented, and its dashes on lines of their own', async () => {
  const comment = `# ${'x'.repeat(400_000)}\n`;
  for (const [start, group] of [
    ['# Targets\n---\n', (n: number) => `  - targets:\n    - t${n}:1\n${comment}`],
    ['', (n: number) => ` -\r\n   targets:\r\n   - t${n}:1\r\n${comment}`],
  ] as const) {
    const { instances, problem } = await found(FILES, { '/etc/sd/1.yml': start + times(6, group).join('') });
    assert.deepEqual(instances, addresses(6), problem);
  }
});

test('a source with too many targets does not push out those of a later one', async () => {
  const flood = JSON.stringify([{ targets: addresses(limits.scrape.jobTargetsMax + 1) }]);
  const texts = {
    '/etc/sd/1.json': flood,
    '/etc/sd/2.json': '[{"targets": ["file:1"]}]',
    'http://sd/': '[{"targets": ["http:1"]}]',
  };
  const { instances, problem } = await found({ ...FILES, ...HTTP }, texts);
  assert.deepEqual(instances.slice(0, 2), ['file:1', 'http:1']);
  assert.match(problem, /more than 10000 targets/);
});

test('relabelling that multiplies labels costs only its target', async () => {
  const static_configs = [{ targets: ['bad:1'], labels: { a: 'xy' } }, ...GOOD.static_configs];
  for (const relabel_configs of [
    times(24, () => ({ action: 'lowercase', source_labels: ['a', 'a'], separator: '', target_label: 'a' })),
    times(3, () => ({ source_labels: ['a'], replacement: '$1'.repeat(200), target_label: 'a' })),
    times(16, (n) => ({ action: 'labelmap', regex: '(a.*)', replacement: `\${1}_${n}` })),
  ]) {
    const { instances, problem } = await found({ static_configs, relabel_configs });
    assert.deepEqual(instances, ['good:1']);
    assert.match(problem, /^job a: the target "bad:1": relabelling writes more than 1 MiB/);
  }
});

test('the names in JSON count in any case, as in Go, but not those in YAML', async () => {
  const json = (address: string) => `[{"Targets": ["${address}"], "LABELS": {"Zone": "a"}}]`;
  const texts = { 'http://sd/': json('web:1'), '/etc/sd/1.json': json('db:9100'), '/etc/sd/2.yml': '- Targets: [a:1]' };
  const { targets, instances, problem } = await found({ ...FILES, ...HTTP }, texts);
  assert.deepEqual(instances, ['db:9100', 'web:1']);
  assert.ok(targets.every(({ labels }) => labels['Zone'] === 'a'));
  assert.match(problem, /^\/etc\/sd\/2.yml:1: Prometheus has no field "Targets" here[^(]*$/);
});

test('a comment in JSON is named as such', async () => {
  for (const [line, text] of [
    [1, '// exported today\n[{"targets": ["a:1"]}]'],
    [1, '/* exported: today */\n[{"targets": ["a:1"]}]'],
    [2, '[{"targets": [\n  // "a:1",\n  "b:1"]}]'],
  ] as const) {
    const { problem } = await found(FILES, { '/etc/sd/1.json': text });
    assert.match(problem, new RegExp(`^/etc/sd/1.json:${line}: JSON has no comments`));
    assert.match((await found(HTTP, { 'http://sd/': text })).problem, /JSON has no comments/);
  }
  const { targets } = await found(FILES, { '/etc/sd/1.yml': '[{targets: [a:1], labels: {path: /*, why: a // b}}]' });
  assert.equal(targets[0]?.labels['why'], 'a // b');
});

test('the log has no secret of the URL of a source or a target', async () => {
  const query = 'auth=hunter2&pass=hunter2&next=http%3A%2F%2Fb%2F%3Fpwd%3Dhunter2&zone=eu';
  const url = `http://hunter2@sd/?${query}`;
  const job = { ...GOOD, params: { community: ['hunter2'] }, http_sd_configs: [{ url }] };
  const { targets, log } = await found(job, { [url]: 'no JSON' });
  assert.match(log.join(), /zone=eu/);
  assert.doesNotMatch([...log, targets[0]?.url].join(), /hunter2/);
});

test('a container with only IPv6 is scraped there, and version 3 has its image', async () => {
  const container = {
    Names: ['/web'],
    Image: 'web:1',
    ImageID: 'sha256:1',
    Ports: [{ Type: 'tcp', PrivatePort: 24102 }],
    NetworkSettings: { Networks: { six: { IPAddress: '', GlobalIPv6Address: 'fd00::2' } } },
  };
  async function seen(version: 2 | 3) {
    const { targets } = await found(DOCKER, { 'http://docker/containers/json': JSON.stringify([container]) }, version);
    const names = ['network_ip', 'container_image', 'container_image_id'];
    return [targets[0]?.url, ...names.map((name) => targets[0]?.discoveredLabels[`__meta_docker_${name}`])];
  }
  assert.deepEqual(await seen(2), ['http://[fd00::2]:24102/metrics', 'fd00::2', undefined, undefined]);
  assert.deepEqual(await seen(3), ['http://[fd00::2]:24102/metrics', 'fd00::2', 'web:1', 'sha256:1']);
});

test.run();
