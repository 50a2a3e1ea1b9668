// The page "Targets" has four views: what agents scrape, what their relabelling drops, all sources that are no machines, and services.
import { lazy, Match, Switch } from 'solid-js';
import { Hosts } from '../hosts/hosts-page.tsx';
import type { Page } from '../page.ts';
import { targetView } from './target-views.tsx';

const Scraped = lazy(async () => ({ default: (await import('./scraped.tsx')).Scraped }));
const AllServices = lazy(async () => ({ default: (await import('../services/all-services.tsx')).AllServices }));

export const targetsPage: Page = {
  path: /^\/targets$/,
  section: 'Targets',
  manual: 'scraping#the-page-targets',
  title: () => 'Targets',
  keys: [['/', 'search']],
  view: () => (
    <Switch fallback={<Scraped />}>
      <Match when={targetView() === 'sources'}>
        <Hosts />
      </Match>
      <Match when={targetView() === 'services'}>
        <AllServices />
      </Match>
    </Switch>
  ),
};
