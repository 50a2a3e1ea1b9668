// Builds the native addon with one call of the compiler.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { root, run } from './commands.mjs';

/** The first C++ compiler found. */
export function findCompiler() {
  const candidates = process.env.CXX ? [process.env.CXX] : ['g++', 'c++', 'clang++'];
  return candidates.find((name) => spawnSync(name, ['--version']).status === 0);
}

/**
 * Writes to a temporary file and renames it, so that running processes keep the old addon.
 * @throws an error with the compiler's output.
 */
export async function compileAddon(compiler, output, options) {
  fs.mkdirSync(join(root, dirname(output)), { recursive: true });
  const flags = ['-std=c++20', '-shared', '-fPIC', '-fno-exceptions', '-fno-rtti', '-fvisibility=hidden'];
  // native/cells.h computes rounding errors, which fused multiply-add would change.
  flags.push('-ffp-contract=off');
  const headers = ['-DNAPI_VERSION=8', '-D_FILE_OFFSET_BITS=64', '-I', 'node_modules/node-api-headers/include'];
  const platform = process.platform === 'darwin' ? ['-undefined', 'dynamic_lookup'] : [];
  const temporary = join(root, `${output}.${process.pid}`);
  const sources = fs.readdirSync(join(root, 'native')).filter((name) => name.endsWith('.cc'));
  // All files form one translation unit, because the standard headers take longer to compile than most of them.
  const parts = sources.filter((name) => name !== 'addon.cc').sort();
  const paths = [...parts.flatMap((name) => ['-include', `native/${name}`]), 'native/addon.cc'];
  try {
    await run(compiler, [...options, ...flags, ...headers, ...platform, '-o', temporary, ...paths]);
    fs.renameSync(temporary, join(root, output));
  } finally {
    fs.rmSync(temporary, { force: true });
  }
}
