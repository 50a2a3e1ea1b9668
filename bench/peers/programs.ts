// The peers that scripts/peers.mjs unpacks. Benchmarks and tests never take them from PATH, where they may be years old.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Report } from '../support/figures.ts';

const FOLDER = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'vedette/peers');
const PROGRAMS = {
  VictoriaMetrics: { file: 'victoria-metrics', debian: 'victoria-metrics' },
  Prometheus: { file: 'prometheus', debian: 'prometheus' },
  etcd: { file: 'etcd', debian: 'etcd-server' },
};

export type PeerName = keyof typeof PROGRAMS;

export const MISSING = 'not there yet: run node scripts/peers.mjs';

export const unpackedProgram = (file: string): string => join(FOLDER, 'usr/bin', file);

export const programOf = (name: PeerName): string => unpackedProgram(PROGRAMS[name].file);

/** Returns null if the peer is missing. The version is that of its package, because Debian's VictoriaMetrics does not know its own. */
export function versionOf(name: PeerName): string | null {
  const path = join(FOLDER, 'versions.json');
  if (!existsSync(path)) return null;
  const versions = JSON.parse(readFileSync(path, 'utf8')) as Record<string, string>;
  return /\d+\.\d+\.\d+/.exec(versions[PROGRAMS[name].debian] ?? '')?.[0] ?? null;
}

/** Prints the version of the peer, or how to get it. Returns whether it is there. */
export function reportPeer(report: Report, name: PeerName): boolean {
  const version = versionOf(name);
  report.row(`version of ${name}`, version ?? MISSING, version);
  return version !== null;
}

/** The same for a peer without which the benchmark cannot run. Ends the process if it is missing. */
export function requirePeer(report: Report, name: PeerName): void {
  if (reportPeer(report, name)) return;
  process.stderr.write(`This benchmark needs ${name}, which is ${MISSING}\n`);
  process.exit(1);
}
