// Runs the commands for a move from Prometheus with a real one. It has a job that vedette lacks, so something differs.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { peerProgram, QUICK_DISCOVERY } from '../../support/peer-programs.ts';
import { until } from '../../support/until.ts';
import { json } from '../program.ts';
import type { Commands } from './survey.ts';

export async function withPrometheus(
  work: string,
  address: string,
  exporter: string,
  use: (commands: Commands) => Promise<void>,
) {
  const config = join(work, 'prometheus.yml');
  const jobs = [{ job_name: 'other', scrape_interval: '1s', static_configs: [{ targets: [exporter] }] }];
  writeFileSync(config, JSON.stringify({ scrape_configs: jobs }));
  const flags = [`--config.file=${config}`, `--storage.tsdb.path=${work}/tsdb`, `--web.listen-address=${address}`];
  const server = spawn(peerProgram('prometheus'), [...flags, QUICK_DISCOVERY], { stdio: 'ignore' });
  const url = `http://${address}`;
  const hasScraped = async () =>
    (await json<{ data: { result: [] } }>(`${url}/api/v1/query?query=up`)).data.result.length > 0;
  try {
    await until('Prometheus has scraped', () => hasScraped().catch(() => false), 60_000);
    await use({
      'prometheus check': [config],
      'prometheus compare': [url],
      'prometheus import': [url],
      'prometheus mend': [],
    });
  } finally {
    server.kill('SIGKILL');
  }
}
