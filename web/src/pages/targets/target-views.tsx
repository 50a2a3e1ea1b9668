// Chooses a view of the page "Targets".
import { go, query } from '../../frame/address.ts';
import { Segmented } from '../../parts/segmented.tsx';
import { SERVICES_PATH } from '../overview/watched.ts';

const VIEWS = [
  ['active', 'Scraped'],
  ['dropped', 'Dropped'],
  ['sources', 'All sources'],
  ['services', 'Services'],
] as const;
type View = (typeof VIEWS)[number][0];

const ADDRESSES: Readonly<Record<View, string>> = {
  active: '/targets',
  dropped: '/targets?kind=dropped',
  sources: '/targets?kind=target',
  services: SERVICES_PATH,
};

export const targetView = (): View =>
  VIEWS.find(([view]) => ADDRESSES[view] === `/targets?kind=${query('kind')}`)?.[0] ?? 'active';

export const TargetViews = () => (
  <Segmented label="Targets" choices={VIEWS} chosen={targetView()} onChoose={(view) => go(ADDRESSES[view])} />
);
