import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const manualPage: Page = {
  path: /^\/manual(?:\/(.*))?$/,
  section: 'Manual',
  title: () => 'Manual',
  keys: [['/', 'search']],
  view: lazy(async () => ({ default: (await import('./manual.tsx')).Manual })),
};
