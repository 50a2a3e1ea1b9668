// What the commands share that run brokers, an agent and a dashboard as their children.
import { fileURLToPath } from 'node:url';

export const ownProgram = (): string =>
  fileURLToPath(
    new URL(import.meta.url.endsWith('.ts') ? '../../main.ts' : '../../../../bundle/main.cjs', import.meta.url),
  );
