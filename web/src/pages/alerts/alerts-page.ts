import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const alertsPage: Page = {
  path: /^\/alerts$/,
  section: 'Alerts',
  title: () => 'Alerts',
  keys: [['/', 'search']],
  view: lazy(async () => ({ default: (await import('./alerts.tsx')).Alerts })),
};

export const alertPage: Page = {
  path: /^\/alerts\/([^/]+)$/,
  section: 'Alerts',
  title: () => 'Alert',
  keys: [],
  view: lazy(async () => ({ default: (await import('./alert-page.tsx')).AlertPage })),
};
