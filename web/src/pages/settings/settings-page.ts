import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const settingsPage: Page = {
  path: /^\/settings$/,
  section: 'Settings',
  manual: 'colleagues',
  title: () => 'Settings',
  keys: [['/', 'search']],
  view: lazy(async () => ({ default: (await import('./settings.tsx')).Settings })),
};
