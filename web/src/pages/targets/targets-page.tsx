// The page "Targets" has three views: what agents scrape, what their relabelling drops, and all sources of samples that are no machines.
import { lazy, Show } from 'solid-js';
import { Hosts } from '../hosts/hosts-page.tsx';
import type { Page } from '../page.ts';
import { targetView } from './target-views.tsx';

const Scraped = lazy(async () => ({ default: (await import('./scraped.tsx')).Scraped }));

export const targetsPage: Page = {
  path: /^\/targets$/,
  section: 'Targets',
  manual: 'scraping#the-page-targets',
  title: () => 'Targets',
  keys: [['/', 'search']],
  view: () => (
    <Show when={targetView() === 'sources'} fallback={<Scraped />}>
      <Hosts />
    </Show>
  ),
};
