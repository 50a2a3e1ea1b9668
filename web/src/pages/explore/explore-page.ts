import { lazy } from 'solid-js';
import { TIME_KEYS } from '../../charts/time-controls.tsx';
import type { Page } from '../page.ts';

export const explorePage: Page = {
  path: /^\/explore$/,
  section: 'Explore',
  manual: 'explore',
  title: () => 'Explore',
  keys: [['/', 'choose a metric'], ...TIME_KEYS],
  view: lazy(async () => ({ default: (await import('./explore.tsx')).Explore })),
};
