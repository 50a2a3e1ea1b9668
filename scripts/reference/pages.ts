// The pages of docs/reference, by their path.
import { flagsPage } from './flags.ts';
import { limitsPage } from './limits.ts';
import { metricsPage } from './metrics.ts';

export const referencePages = async (): Promise<Readonly<Record<string, string>>> => ({
  'docs/reference/flags.md': await flagsPage(),
  'docs/reference/limits.md': limitsPage(),
  'docs/reference/metrics.md': metricsPage(),
});
