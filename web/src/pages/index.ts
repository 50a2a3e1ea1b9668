import { alertPage, alertsPage } from './alerts/alerts-page.ts';
import { checksPage } from './checks/checks-page.ts';
import { clusterPage } from './cluster/cluster-page.tsx';
import { comparePage } from './compare/compare-page.ts';
import { explorePage } from './explore/explore-page.ts';
import { dashboardListPage, dashboardPage } from './dashboards/dashboards-page.ts';
import { hostPage } from './host/host-page.tsx';
import { hostsPage } from './hosts/hosts-page.tsx';
import { inspectorPage } from './inspector/inspector-page.ts';
import { logsPage } from './logs/logs-page.ts';
import { manualPage } from './manual/manual-page.ts';
import type { Page } from './page.ts';
import { settingsPage } from './settings/settings-page.ts';
import { targetsPage } from './targets/targets-page.tsx';
import { topPage } from './top/top-page.tsx';

export const pages: readonly Page[] = [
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
  clusterPage,
  inspectorPage,
  settingsPage,
  manualPage,
];
