// Starts the agent of this machine as users do, and reads what a broker has stored of it.
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { start } from './children.ts';

/** The script sets the flags for V8. */
export const script = fileURLToPath(new URL('bin/vedette', packageRoot));

/** Returns the argument of `env` that gives an agent a runtime directory, as its unit does. */
export function runtimeVariable(): string {
  const directory = mkdtempSync('/dev/shm/vedette-agent-');
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return `VEDETTE_RUNTIME_DIRECTORY=${directory}`;
}

/** @param port that of `startBrokers`. */
export function startAgent(directory: string, port: number, host: string, ...flags: string[]): ChildProcess {
  const common = ['--brokers', `127.0.0.1:${port}`, '--host-id', host, '--data', `${directory}/${host}`];
  // These agents share a host with what is measured.
  return start(script, ['agent', '--watch=basic', ...common, ...flags], `${directory}/${host}.log`);
}

export async function askBroker<Answer>(port: number, path: string, query: Record<string, string>): Promise<Answer> {
  const response = await fetch(`http://127.0.0.1:${port + 1}/api/v1/${path}?${new URLSearchParams(query).toString()}`);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as Answer;
}

export const readHost = (port: number, host: string, metrics: string, startMs: number, endMs: number) =>
  askBroker<Json<'HostMetrics'>>(port, `hosts/${host}/metrics`, { metrics, start: `${startMs}`, end: `${endMs}` });
