// level: slow
// watchdog: 240s
// needs: dockerd busybox ip curl
// An agent finds containers at the socket of a real Docker engine, and scrapes them.
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { quoted } from '../../bench/machines/commands.ts';
import { IMAGE, startDocker } from '../../bench/machines/docker.ts';
import { until } from '../support/until.ts';

const test = suite('docker');
const WAIT_MS = 60_000;
const machine = await startDocker();
const CONFIG = `
global: { scrape_interval: 1s }
scrape_configs:
  - job_name: containers
    docker_sd_configs:
      - host: unix:///run/docker.sock
        refresh_interval: 1s
        filters: [{ name: label, values: [team] }]
    relabel_configs:
      - { source_labels: [__meta_docker_container_name], target_label: container }
      - { source_labels: [__meta_docker_container_label_team], target_label: team }
`;

async function serve(name: string, orders: number, ...flags: string[]): Promise<void> {
  const script = `echo 'orders_total ${orders}' >/tmp/metrics; exec httpd -f -p 9100 -h /tmp`;
  await machine.docker('run', '--detach', '--name', name, '--expose', '9100', ...flags, IMAGE, 'sh', '-c', script);
}

/** The container, the team, the instance and the value of each series. */
async function orders(): Promise<string[]> {
  const answer = await machine
    .run('curl -sf localhost:8080/prometheus/api/v1/query?query=orders_total')
    .catch(() => '{}');
  const { data } = JSON.parse(answer) as { data?: { result: { metric: Record<string, string>; value: string[] }[] } };
  const lines = data?.result.map(({ metric, value }) => [
    metric['container'],
    metric['team'],
    metric['instance'],
    value[1],
  ]);
  return (lines ?? []).map((line) => line.join(' ')).sort();
}

const addressOf = (name: string) => machine.docker('inspect', '--format={{.NetworkSettings.IPAddress}}', name);

test.after(() => machine.stop());

test('a container with the label is scraped, and one without it is not', async () => {
  await serve('shop', 3, '--label', 'team=sales');
  await serve('other', 4);
  writeFileSync(join(machine.directory, 'prometheus.yml'), CONFIG);
  const vedette = [process.execPath, resolve('bin/vedette.mjs')].map(quoted).join(' ');
  const up = machine.start(`${vedette} up --brokers 1 --replicas 1 --shards 1 --scrape-config prometheus.yml 2>&1`);
  let output = '';
  up.stdout.on('data', (text: Buffer) => (output += text.toString()));
  await until('a sample', async () => up.exitCode !== null || (await orders()).length > 0, WAIT_MS);
  assert.is(up.exitCode, null, output);
  assert.equal(await orders(), [`/shop sales ${await addressOf('shop')}:9100 3`]);
});

test('a new container is found, and the series of a removed one ends', async () => {
  await serve('blog', 5, '--label', 'team=press');
  await machine.docker('rm', '--force', 'shop');
  const wanted = `/blog press ${await addressOf('blog')}:9100 5`;
  await until(`only ${wanted}`, async () => (await orders()).join() === wanted, WAIT_MS);
});

test.run();
