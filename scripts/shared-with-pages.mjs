// The files of src/core that the pages may import (law 6 in docs/architecture.md). They import no code but each other's (walls.mjs), so
// the pages are built again only if one of these changes (setup.mjs). The first page must stay below 150 kB of script.
export const SHARED_WITH_PAGES = [
  'src/core/alerts/tested-text.ts',
  'src/core/cached.ts',
  'src/core/checks/guess.ts',
  'src/core/dashboards/grafana/json.ts',
  'src/core/dashboards/model.ts',
  'src/core/dashboards/patterns.ts',
  'src/core/dashboards/units.ts',
  'src/core/dashboards/variable-syntax.ts',
  'src/core/dashboards/variables.ts',
  'src/core/errors.ts',
  'src/core/explain/shown-values.ts',
  'src/core/host-figures/derived.ts',
  'src/core/host-figures/devices.ts',
  'src/core/is-object.ts',
  'src/core/labels.ts',
  'src/core/names.ts',
  'src/core/programs/program.ts',
  'src/core/prometheus/names.ts',
  'src/core/rounding.ts',
  'src/core/work.ts',
];
