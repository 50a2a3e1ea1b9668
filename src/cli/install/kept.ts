// The flags of services that are not installed now. `vedette uninstall` and `vedette restore` leave them beside the data, and the next
// installation begins with them. Only root can change them, because the command of a backup is among them.
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { configFile, STATE_DIRECTORY } from './paths.ts';
import type { Part } from './roles.ts';

const KEPT_DIRECTORY = `${STATE_DIRECTORY}/kept`;

/** These say which cluster a service belongs to. The next installation may be for another one, and a broker's data knows its own. */
const OF_CLUSTER = ['brokers', 'peers', 'join', 'shards', 'replicas', 'certs', 'insecure', 'token', 'token-file'];

export const keptFile = (part: Part): string => `${KEPT_DIRECTORY}/${part}.yaml`;

export function keepFlags(part: Part, flags: Readonly<Record<string, unknown>>): void {
  const kept = Object.entries(flags).filter(([name]) => !OF_CLUSTER.includes(name));
  mkdirSync(KEPT_DIRECTORY, { recursive: true, mode: 0o700 });
  writeFileSync(keptFile(part), stringify(Object.fromEntries(kept)), { mode: 0o600 });
}

export const dropKeptFlags = (part: Part): void => rmSync(keptFile(part), { force: true });

export const hasKeptFlags = (part: Part): boolean => !existsSync(configFile(part)) && existsSync(keptFile(part));

/** The file with the flags that an installation begins with, as a field of its command. */
export function earlierFlags(part: Part): { readonly config?: string } {
  const config = [configFile(part), keptFile(part)].find((path) => existsSync(path));
  return config === undefined ? {} : { config };
}
