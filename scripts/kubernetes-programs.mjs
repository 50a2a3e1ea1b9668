// Provides the programs for `// needs: kubernetes`. Must run on old versions of Node, like setup.mjs.
import { spawnSync } from 'child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'fs';
import { delimiter, join, resolve } from 'path';

const PACKAGES = ['etcd', 'kubernetes-server=1.34', 'kubernetes-client', 'kubernetes-helm'];
const PROGRAMS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kubectl', 'helm'];

function findOnPath(name) {
  return (process.env.PATH || '')
    .split(delimiter)
    .map((directory) => resolve(directory, name))
    .find((path) => existsSync(path));
}

/** Returns a folder whose `bin` has all programs. Ends the process if some are missing. */
export function provideKubernetes(root) {
  const folder = resolve(process.env.VEDETTE_KUBERNETES || join(root, '.cache/kubernetes'));
  const isComplete = () => PROGRAMS.every((name) => existsSync(join(folder, 'bin', name)));
  if (isComplete()) return folder;
  const verb = existsSync(join(folder, 'conda-meta')) ? 'install' : 'create';
  const words = [verb, '-y', '-p', folder, '--override-channels', '-c', 'conda-forge'].concat(PACKAGES);
  if (findOnPath('micromamba') !== undefined) {
    process.stderr.write('  installing ' + PACKAGES.join(' ') + ' …\n');
    const result = spawnSync('micromamba', words, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
    if (result.status === 0 && isComplete()) return folder;
    process.stderr.write(result.stdout + result.stderr);
  }
  const missing = PROGRAMS.filter((name) => findOnPath(name) === undefined);
  if (missing.length > 0) {
    process.stderr.write('✘ The tests need programs that are not on PATH: ' + missing.join(', ') + '.\n');
    process.stderr.write('  This installs them: micromamba ' + words.join(' ') + '\n');
    process.exit(1);
  }
  const links = join(root, '.cache/kubernetes-from-path');
  rmSync(links, { recursive: true, force: true });
  mkdirSync(join(links, 'bin'), { recursive: true });
  for (const name of PROGRAMS) symlinkSync(findOnPath(name), join(links, 'bin', name));
  return links;
}
