// Runs the commands of the steps.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));

const running = new Set();
// If one step fails, the others must not go on writing without the lock.
process.on('exit', () => running.forEach((child) => child.kill()));

/** Returns the command's output. @throws an error with that output, if the command fails. */
export async function run(command, args, options) {
  const child = spawn(command, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], ...options });
  running.add(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (output += text));
  const [code, signal] = await once(child, 'close').finally(() => running.delete(child));
  if (code !== 0) throw new Error(output.trim() || `${command} ended with ${signal ?? `exit code ${code}`}`);
  return output;
}

export const runNode = (...args) => run(process.execPath, args);

/** A process that runs may load a module at any time, so most files are left as they are. */
export function update(path, text) {
  if (fs.existsSync(path) && fs.readFileSync(path, 'utf8') === text) return;
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}
