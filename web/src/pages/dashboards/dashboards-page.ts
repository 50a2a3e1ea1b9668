import { lazy } from 'solid-js';
import { TIME_KEYS } from '../../charts/time-controls.tsx';
import type { Page } from '../page.ts';

export const dashboardListPage: Page = {
  path: /^\/dashboards$/,
  section: 'Dashboards',
  manual: 'dashboards',
  title: () => 'Dashboards',
  keys: [['/', 'search']],
  view: lazy(async () => ({ default: (await import('./dashboard-list.tsx')).DashboardList })),
};

export const dashboardPage: Page = {
  path: /^\/dashboards\/([^/]+)$/,
  section: 'Dashboards',
  manual: 'dashboards',
  title: (name) => name,
  keys: [['/', 'hosts'], ...TIME_KEYS],
  view: lazy(async () => ({ default: (await import('./dashboard-view.tsx')).DashboardView })),
};
