// Finds the programs that vedette is compared with. A test that uses one names it in its mark `// needs:`.
import { existsSync } from 'node:fs';
import { MISSING, unpackedProgram } from '../../bench/peers/programs.ts';

type Peer = 'prometheus' | 'promtool' | 'alertmanager' | 'amtool' | 'victoria-metrics';

/** The path of the current version, or the copy that a variable such as `VEDETTE_PROMETHEUS` names. */
export function peerProgram(name: Peer): string {
  const own = process.env[`VEDETTE_${name.toUpperCase().replace('-', '_')}`];
  if (own) return own;
  if (!existsSync(unpackedProgram(name))) throw new Error(`${name} is ${MISSING}`);
  return unpackedProgram(name);
}

/** Without this flag, Prometheus waits five seconds before it scrapes a new target. */
export const QUICK_DISCOVERY = '--scrape.discovery-reload-interval=200ms';
