// Provides packages of npm for `// needs: grafana` and `// needs: opentelemetry`. They stay out of package.json, because only slow tests use them,
// and Grafana's depend on most of its pages. Only the archives below are unpacked, and no script of theirs runs.
// Must run on old versions of Node, like setup.mjs.
import { spawnSync } from 'child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'fs';
import { join } from 'path';

export const LIBRARIES = {
  grafana: [
    '@grafana/data@13.2.3',
    '@grafana/prometheus@13.2.3',
    '@grafana/scenes@9.2.2',
    '@grafana/schema@13.2.3',
    'lodash@4.18.1',
    'moment@2.31.0',
    'moment-timezone@0.5.48',
    'rxjs@7.8.2',
    'tinycolor2@1.6.0',
  ],
  opentelemetry: [
    '@opentelemetry/api@1.9.1',
    '@opentelemetry/api-logs@0.223.3',
    '@opentelemetry/core@2.12.2',
    '@opentelemetry/exporter-metrics-otlp-http@0.223.3',
    '@opentelemetry/exporter-metrics-otlp-proto@0.223.3',
    '@opentelemetry/otlp-exporter-base@0.223.3',
    '@opentelemetry/otlp-transformer@0.223.3',
    '@opentelemetry/resources@2.12.2',
    '@opentelemetry/sdk-logs@0.223.3',
    '@opentelemetry/sdk-metrics@2.12.2',
    '@opentelemetry/sdk-trace@2.12.2',
    '@opentelemetry/semantic-conventions@1.45.0',
  ],
};

function run(folder, program, words) {
  const result = spawnSync(program, words, { cwd: folder, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  if (result.status === 0) return result.stdout;
  process.stderr.write((result.stderr || String(result.error)) + '\n');
  process.stderr.write(
    '✘ The tests need packages of npm, but this has failed: ' + [program].concat(words).join(' ') + '\n',
  );
  return process.exit(1);
}

/** Puts those of one name into `.cache/NAME/node_modules`. Ends the process if that fails. */
export function provideLibraries(root, name) {
  const packages = LIBRARIES[name];
  const folder = join(root, '.cache', name);
  const mark = join(folder, 'packages.txt');
  if (existsSync(mark) && readFileSync(mark, 'utf8') === packages.join('\n')) return;
  process.stderr.write('  installing ' + packages.join(' ') + ' …\n');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const archive of JSON.parse(run(folder, 'npm', ['pack', '--json', '--ignore-scripts'].concat(packages)))) {
    const target = join(folder, 'node_modules', archive.name);
    mkdirSync(target, { recursive: true });
    run(folder, 'tar', ['-xzf', archive.filename, '-C', target, '--strip-components=1']);
    rmSync(join(folder, archive.filename));
  }
  writeFileSync(mark, packages.join('\n'));
}
