import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const checksPage: Page = {
  path: /^\/checks$/,
  section: 'Checks',
  title: () => 'Checks',
  keys: [['/', 'search']],
  view: lazy(async () => ({ default: (await import('./checks.tsx')).Checks })),
};
