// The pages of docs/reference, and the chart's list of flags, by their path.
import { chartFlags, flagsPage } from './flags.ts';
import { limitsPage } from './limits.ts';
import { metricsPage } from './metrics.ts';
import { rulesPage } from './rules.ts';
import { servicesPage } from './services.ts';

export const referencePages = async (): Promise<Readonly<Record<string, string>>> => ({
  'docs/reference/flags.md': await flagsPage(),
  'docs/reference/limits.md': limitsPage(),
  'docs/reference/metrics.md': metricsPage(),
  'docs/reference/rules.md': rulesPage(),
  'docs/reference/service-rules.md': servicesPage(),
  'deploy/helm/vedette/files/flags.yaml': await chartFlags(),
});
