import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const logsPage: Page = {
  path: /^\/logs$/,
  section: 'Logs',
  title: () => 'Logs',
  keys: [['/', 'search']],
  view: lazy(async () => ({ default: (await import('./logs.tsx')).Logs })),
};
