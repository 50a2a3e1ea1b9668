import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const mapPage: Page = {
  path: /^\/map$/,
  section: 'Map',
  manual: 'inspect',
  title: () => 'Map',
  keys: [],
  view: lazy(async () => ({ default: (await import('./map.tsx')).SystemMap })),
};
