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
  manual: 'on-call#acknowledge',
  view: lazy(async () => ({ default: (await import('./one/alert-page.tsx')).AlertPage })),
};
