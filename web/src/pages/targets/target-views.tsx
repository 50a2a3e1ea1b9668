// Chooses a view of the page "Targets".
import { go, query } from '../../frame/address.ts';
import { Segmented } from '../../parts/segmented.tsx';

const VIEWS = [
  ['active', 'Scraped'],
  ['dropped', 'Dropped'],
  ['sources', 'All sources'],
] as const;
type View = (typeof VIEWS)[number][0];

const ADDRESSES: Readonly<Record<View, string>> = {
  active: '/targets',
  dropped: '/targets?kind=dropped',
  sources: '/targets?kind=target',
};

export const targetView = (): View =>
  query('kind') === 'target' ? 'sources' : query('kind') === 'dropped' ? 'dropped' : 'active';

export const TargetViews = () => (
  <Segmented label="Targets" choices={VIEWS} chosen={targetView()} onChoose={(view) => go(ADDRESSES[view])} />
);
