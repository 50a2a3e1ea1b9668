import { lazy } from 'solid-js';
import './host.css';
import { TIME_KEYS } from '../../charts/time-controls.tsx';
import { hostName } from '../../store/host.ts';
import type { Page } from '../page.ts';

export const hostPage: Page = {
  path: /^\/hosts\/([^/]+)$/,
  section: 'Hosts',
  title: hostName,
  manual: 'agent#the-page-of-a-host',
  keys: [['/', 'search'], ...TIME_KEYS],
  view: lazy(async () => ({ default: (await import('./host-view.tsx')).HostView })),
};
