// Provides Docker Compose for `// needs: compose`. That of Debian 12 is too old. Must run on old versions of Node, like setup.mjs.
import { spawnSync } from 'child_process';
import { existsSync } from 'fs';
import { join, resolve } from 'path';

/** Returns the path of the program. Ends the process if it is missing. */
export function provideCompose(root) {
  const folder = join(root, '.cache/compose');
  const program = resolve(process.env.VEDETTE_COMPOSE || join(folder, 'bin/docker-compose'));
  if (existsSync(program)) return program;
  const words = ['create', '-y', '-p', folder, '--override-channels', '-c', 'conda-forge', 'docker-compose'];
  process.stderr.write('  installing docker-compose …\n');
  const result = spawnSync('micromamba', words, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  if (existsSync(program)) return program;
  process.stderr.write((result.stdout || '') + (result.stderr || ''));
  process.stderr.write(
    '✘ The tests need Docker Compose. Name it in VEDETTE_COMPOSE, or type: micromamba ' + words.join(' ') + '\n',
  );
  process.exit(1);
}
