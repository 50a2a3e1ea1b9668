// Installs the program with npm, as a user would, and runs it. `npm run test:install` runs this folder; it needs git and the package registry.
import { strict as assert } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

/** A user's shell has none of the variables that `npm run` sets. Some of them would send npm back to this checkout. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^npm_(?!config_)|^npm_config_\w*prefix$|^INIT_CWD$/.test(name)),
);
export const run = (cwd: string, command: string, ...args: string[]): string =>
  execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], maxBuffer: 2 ** 26 });

/** A new repository with the files of this checkout, committed or not. Nothing in it is built. */
export function freshRepository(): string {
  const repository = tempDirectory('repository');
  const files = run('.', 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  for (const file of files.filter((each) => existsSync(each))) cpSync(file, join(repository, file));
  run(repository, 'git', 'init');
  run(repository, 'git', 'add', '.');
  run(repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@example.invalid', 'commit', '-m', 'All files');
  return repository;
}

export function untilLiveData(cluster: ClusterProcess) {
  async function hasRows() {
    const top = await cluster.json('/api/v1/topk?metric=system.uptime&start=-5m');
    return ((top as { rows?: { samples: number }[] }).rows?.[0]?.samples ?? 0) >= 3;
  }
  return until('the agent has reported three rows', hasRows, 60_000);
}

/** @param variables for npm, and so for the build that it may start. */
export async function installAndRun(source: string, ...variables: string[]): Promise<void> {
  const folder = tempDirectory('installed');
  // Without this file, npm would install into a folder above that has one.
  writeFileSync(join(folder, 'package.json'), '{}');
  run(folder, 'env', ...variables, 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', source);
  const cluster = await startCluster([], [join(folder, 'node_modules/.bin/vedette')]);
  try {
    await untilLiveData(cluster);
    assert.match(
      JSON.stringify(await cluster.json('/prometheus/api/v1/query?query=system_uptime_seconds')),
      /"instance"/,
    );
    const page = await (await fetch(cluster.url)).text();
    const script = /<script[^>]* src="([^"]+)"/.exec(page)?.[1];
    assert.ok(script !== undefined, page);
    assert.equal((await fetch(new URL(script, cluster.url))).status, 200);
    // This loads DuckDB, which no running broker needs.
    const sql = run(folder, 'node_modules/.bin/vedette', 'sql', 'select 1 as one', '--json', '--data', cluster.data);
    assert.deepEqual(JSON.parse(sql), { one: 1 });
  } finally {
    assert.equal(await cluster.stop(), 0, cluster.output());
  }
}
