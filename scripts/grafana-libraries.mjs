// Provides Grafana's libraries for `// needs: grafana`. They stay out of package.json, because they depend on most of Grafana's pages. Only
// the archives below are unpacked, and no script of theirs runs. Must run on old versions of Node, like setup.mjs.
import { spawnSync } from 'child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'fs';
import { join } from 'path';

const PACKAGES = [
  '@grafana/data@13.2.3',
  '@grafana/prometheus@13.2.3',
  '@grafana/scenes@9.2.2',
  '@grafana/schema@13.2.3',
  'lodash@4.18.1',
  'moment@2.31.0',
  'moment-timezone@0.5.48',
  'rxjs@7.8.2',
  'tinycolor2@1.6.0',
];

function run(folder, program, words) {
  const result = spawnSync(program, words, { cwd: folder, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  if (result.status === 0) return result.stdout;
  process.stderr.write((result.stderr || String(result.error)) + '\n');
  process.stderr.write(
    "✘ The tests need Grafana's libraries, but this has failed: " + [program].concat(words).join(' ') + '\n',
  );
  return process.exit(1);
}

/** Puts them into `.cache/grafana/node_modules`. Ends the process if that fails. */
export function provideGrafana(root) {
  const folder = join(root, '.cache/grafana');
  const mark = join(folder, 'packages.txt');
  if (existsSync(mark) && readFileSync(mark, 'utf8') === PACKAGES.join('\n')) return;
  process.stderr.write('  installing ' + PACKAGES.join(' ') + ' …\n');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const archive of JSON.parse(run(folder, 'npm', ['pack', '--json', '--ignore-scripts'].concat(PACKAGES)))) {
    const target = join(folder, 'node_modules', archive.name);
    mkdirSync(target, { recursive: true });
    run(folder, 'tar', ['-xzf', archive.filename, '-C', target, '--strip-components=1']);
    rmSync(join(folder, archive.filename));
  }
  writeFileSync(mark, PACKAGES.join('\n'));
}
