import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const clusterPage: Page = {
  path: /^\/cluster$/,
  section: 'Cluster',
  manual: 'operations',
  title: () => 'Cluster',
  keys: [],
  view: lazy(async () => ({ default: (await import('./cluster.tsx')).Cluster })),
};
