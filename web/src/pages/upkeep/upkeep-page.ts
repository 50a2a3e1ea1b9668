import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const upkeepPage: Page = {
  path: /^\/upkeep$/,
  section: 'Upkeep',
  manual: 'upgrade',
  title: () => 'Upkeep',
  keys: [],
  view: lazy(async () => ({ default: (await import('./upkeep.tsx')).Upkeep })),
};
