// What the commands share that run brokers, an agent and a dashboard as their children.
import { fileURLToPath } from 'node:url';
import type { Supervisor } from '../../actors/processes/supervisor.ts';

export const ownProgram = (): string =>
  fileURLToPath(new URL(import.meta.url.endsWith('.ts') ? '../main.ts' : '../../../bundle/main.cjs', import.meta.url));

/** Resolves if a process refuses its flags before it was ever ready. That counts as wrong usage of the command. */
export function refusal(supervisor: Supervisor): Promise<{ reason: string; code: number }> {
  return new Promise((resolve) => {
    supervisor.failed.subscribe(({ name, message }) => {
      resolve({ reason: `${name} cannot be started: ${reasonIn(message)}`, code: 2 });
    });
  });
}

/** The reason in the last lines that a process wrote, which are text or JSON. */
function reasonIn(lines: string): string {
  const last = lines.split('\n').at(-1) ?? '';
  const text = last.startsWith('{') ? String((JSON.parse(last) as { message?: unknown }).message) : lines;
  return text.split('vedette: ').at(-1) || 'no reason given';
}
