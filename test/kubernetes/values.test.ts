// level: slow
// needs: kubernetes
// What the chart makes of its values, without a cluster. Helm reads each number as a float, and the chart must pass it on as it was written.
import { strict as assert } from 'node:assert';
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { loadConfig } from '../../src/actors/agent/watch/scrape/load-config.ts';
import { memoryConfigFiles } from '../support/config-files.ts';
import { kubernetesProgram } from '../support/kubernetes.ts';
import { tempDirectory } from '../support/temp.ts';

/** Returns the manifests and the notes. It asks no cluster. */
async function rendered(values: string, chart = 'deploy/helm/vedette'): Promise<string> {
  const file = join(tempDirectory('values'), 'values.yaml');
  writeFileSync(file, values);
  const words = ['install', 'vedette', chart, '--dry-run=client', '-f', file];
  return (await promisify(execFile)(kubernetesProgram('helm'), words)).stdout;
}

test('numbers keep their digits in flags, replicas, scrape jobs and rules', async () => {
  const text = await rendered(`
agent: { flags: { label: { rack: 1000000, gone: null } } }
broker: { flags: { memory: 2000000000 } }
dashboard: { replicas: 1000000 }
scrape: { configs: [{ job_name: a, sample_limit: 3000000, static_configs: [{ targets: [a], labels: { at: 1234567.5 } }] }] }
rules: { shop: { rules: { slow: { threshold: 4000000, labels: { share: 0.00001 } } } } }`);
  for (const part of ['--label=rack=1000000"', '--memory=2000000000', 'replicas: 1000000', 'sample_limit: 3000000'])
    assert.ok(text.includes(part), part);
  for (const part of ['1234567.5', '4000000', '0.00001']) assert.ok(text.includes(part), part);
  assert.doesNotMatch(text, /\de[+-]\d\d\b|gone/);
});

test('a value that Helm has changed is refused, and one that it may have changed gets a warning', async () => {
  for (const [values, message] of [
    ['agent: { flags: { label: { id: 12345678901234567890 } } }', /agent.flags.label.id has too many digits/],
    ['broker: { flags: { zone: 12345678901234567890 } }', /broker.flags.zone has too many digits/],
    [
      'scrape: { configs: [{ job_name: a, params: { id: [12345678901234567] } }] }',
      /params.id\[0\] has too many digits/,
    ],
    ['agent: { flags: { label: { rack: [1, 2] } } }', /agent.flags.label.rack must be a single value/],
  ] as const)
    await assert.rejects(rendered(values), message);
  const notes = await rendered('agent: { flags: { label: { version: 1.10, country: no, rack: 7 } } }');
  assert.match(notes, /Helm reads agent.flags.label.version as 1.1\. /);
  assert.match(notes, /Helm reads agent.flags.label.country as false\. /);
  assert.doesNotMatch(notes, /Helm reads agent.flags.label.rack/);
});

test('with the values of release 0.3.0, as --reuse-values gives them, monitors, rules and Services stay off', async () => {
  const chart = tempDirectory('chart');
  cpSync('deploy/helm/vedette', chart, { recursive: true });
  const { prometheusRules: _, scrape, ...rest } = parse(readFileSync(join(chart, 'values.yaml'), 'utf8'));
  const released = ['interval', 'kubelet', 'cadvisor', 'annotatedPods', 'verifyKubelet', 'configs'];
  const values = { ...rest, scrape: Object.fromEntries(released.map((name) => [name, scrape[name]])) };
  writeFileSync(join(chart, 'values.yaml'), stringify(values));
  for (const text of [await rendered('', chart), await rendered('')])
    assert.doesNotMatch(text, /monitors|vedette-(?:follower|scraper)|endpointslices|scrape-group|replacement: kubelet/);
  assert.match(await rendered('scrape: { monitors: true }', chart), /secret_namespaces: \[\]/);
});

test("the agent stays off Fargate and virtual nodes, in each term of the user's affinity", async () => {
  const terms =
    '[{ matchExpressions: [{ key: a, operator: Exists }] }, { matchExpressions: [{ key: b, operator: Exists }] }]';
  const own = `agent: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: ${terms} } } } }`;
  const keys = async (values: string) =>
    /affinity: {"nodeAffinity.*/.exec(await rendered(values))?.[0].match(/(?<="key":")[^"]+/g);
  const added = ['eks.amazonaws.com/compute-type', 'type'];
  assert.deepEqual(await keys(''), added);
  assert.deepEqual(await keys(own), ['a', ...added, 'b', ...added]);
});

test("kube-state-metrics keeps its labels, and the kubelet can get kube-prometheus's", async () => {
  async function jobsOf(values: string) {
    const [, manifests = ''] = /MANIFEST:\n([^]*)NOTES:/.exec(await rendered(values)) ?? [];
    const text = parseAllDocuments(manifests)
      .map((one) => one.getIn(['data', 'prometheus.yml']))
      .find(Boolean);
    const files = memoryConfigFiles({ '/p.yml': String(text) });
    const { config, findings } = await loadConfig({
      path: '/p.yml',
      version: 2,
      environment: { NODE_NAME: 'n1' },
      files,
    });
    assert.deepEqual(findings, []);
    return config?.jobs ?? [];
  }
  function after(change: ((labels: Map<string, string>) => unknown) | undefined, given: object) {
    const labels = new Map(Object.entries(given));
    change?.(labels);
    return Object.fromEntries(labels);
  }
  const [nodes, , pods] = await jobsOf('');
  const page = { __name__: 'kube_pod_info', namespace: 'kube-system', exported_namespace: 'shop' };
  assert.deepEqual(after(pods?.rules.relabel, page), { __name__: 'kube_pod_info', namespace: 'shop' });
  const other = { ...page, __name__: 'gpu_load' };
  assert.deepEqual(after(pods?.rules.relabel, other), { ...other, namespace: 'shop' });
  assert.deepEqual(after(nodes?.relabel, { job: 'kubernetes-nodes' }), { job: 'kubernetes-nodes' });
  const [, cadvisor] = await jobsOf('scrape: { kubePrometheusLabels: true, monitors: true, annotatedServices: true }');
  const { job, metrics_path: path } = after(cadvisor?.relabel, { __metrics_path__: cadvisor?.path });
  assert.deepEqual([cadvisor?.name, job, path], ['kubernetes-nodes-cadvisor', 'kubelet', '/metrics/cadvisor']);
});

test.run();
