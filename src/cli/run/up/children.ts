// Finds vedette's own program, with which a command such as `vedette up` starts brokers, an agent and a dashboard as child processes.
import { fileURLToPath } from 'node:url';

/** The path of `src/cli/main.ts` if this process runs from the sources, and otherwise that of the bundle. */
export const ownProgram = (): string =>
  fileURLToPath(
    new URL(import.meta.url.endsWith('.ts') ? '../../main.ts' : '../../../../bundle/main.cjs', import.meta.url),
  );
