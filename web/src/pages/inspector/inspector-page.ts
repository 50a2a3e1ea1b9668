import { lazy } from 'solid-js';
import type { Page } from '../page.ts';

export const inspectorPage: Page = {
  path: /^\/inspector$/,
  section: 'Inspector',
  manual: 'architecture#how-charts-are-run',
  title: () => 'Inspector',
  keys: [
    ['/', 'search'],
    ['Esc', 'live'],
  ],
  // Loaded when it is opened.
  view: lazy(async () => ({ default: (await import('./inspector.tsx')).LiveInspector })),
};
