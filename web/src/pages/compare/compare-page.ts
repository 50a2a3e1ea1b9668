import { lazy } from 'solid-js';
import { TIME_KEYS } from '../../charts/time-controls.tsx';
import type { Page } from '../page.ts';

export const comparePage: Page = {
  path: /^\/compare$/,
  section: 'Compare',
  manual: 'compare#compare',
  title: () => 'Compare',
  keys: [['/', 'search'], ...TIME_KEYS],
  view: lazy(async () => ({ default: (await import('./compare.tsx')).Compare })),
};
