// Provides single programs from conda-forge. Debian 12 has no SeaweedFS, and its Docker Compose is too old. Must run on old versions of Node, like setup.mjs.
import { spawnSync } from 'child_process';
import { existsSync } from 'fs';
import { join, resolve } from 'path';

/** By their names in `// needs:`. */
export const CONDA_PROGRAMS = {
  compose: { conda: 'docker-compose', command: 'docker-compose', variable: 'VEDETTE_COMPOSE' },
  seaweedfs: { conda: 'seaweedfs', command: 'weed', variable: 'VEDETTE_SEAWEEDFS' },
};

/** Returns the path of the program. Ends the process if it is missing. */
export function provideProgram(root, need) {
  const { conda, command, variable } = CONDA_PROGRAMS[need];
  const folder = join(root, '.cache', need);
  const program = resolve(process.env[variable] || join(folder, 'bin', command));
  if (existsSync(program)) return program;
  const words = ['create', '-y', '-p', folder, '--override-channels', '-c', 'conda-forge', conda];
  process.stderr.write('  installing ' + conda + ' …\n');
  const result = spawnSync('micromamba', words, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  if (existsSync(program)) return program;
  process.stderr.write((result.stdout || '') + (result.stderr || ''));
  process.stderr.write(
    '✘ The tests need ' + conda + '. Name it in ' + variable + ', or type: micromamba ' + words.join(' ') + '\n',
  );
  process.exit(1);
}
