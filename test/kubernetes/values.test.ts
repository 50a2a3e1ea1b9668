// level: slow
// needs: kubernetes
// Helm reads each number of a values file as a float. The chart must pass it on as it was written, or say that it cannot.
import { strict as assert } from 'node:assert';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import { kubernetesProgram } from '../support/kubernetes.ts';
import { tempDirectory } from '../support/temp.ts';

/** Returns the manifests and the notes. It asks no cluster. */
async function rendered(values: string): Promise<string> {
  const file = join(tempDirectory('values'), 'values.yaml');
  writeFileSync(file, values);
  const words = ['install', 'vedette', 'deploy/helm/vedette', '--dry-run=client', '-f', file];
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

test.run();
