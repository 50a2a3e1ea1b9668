import { alertPage, alertsPage } from './alerts/alerts-page.ts';
import { checksPage } from './checks/checks-page.ts';
import { clusterPage } from './cluster/cluster-page.ts';
import { comparePage } from './compare/compare-page.ts';
import { explorePage } from './explore/explore-page.ts';
import { dashboardListPage, dashboardPage } from './dashboards/dashboards-page.ts';
import { hostPage } from './host/host-page.tsx';
import { hostsPage } from './hosts/hosts-page.tsx';
import { inspectorPage } from './inspector/inspector-page.ts';
import { logsPage } from './logs/logs-page.ts';
import { manualPage } from './manual/manual-page.ts';
import { mapPage } from './map/map-page.ts';
import { overviewPage } from './overview/overview-page.tsx';
import type { Page } from './page.ts';
import { settingsPage } from './settings/settings-page.ts';
import { targetsPage } from './targets/targets-page.tsx';
import { topPage } from './top/top-page.tsx';
import { upkeepPage } from './upkeep/upkeep-page.ts';

export const pages: readonly Page[] = [
  overviewPage,
  hostsPage,
  hostPage,
  targetsPage,
  comparePage,
  topPage,
  explorePage,
  logsPage,
  alertsPage,
  alertPage,
  checksPage,
  dashboardListPage,
  dashboardPage,
  upkeepPage,
  mapPage,
  clusterPage,
  inspectorPage,
  settingsPage,
  manualPage,
];
