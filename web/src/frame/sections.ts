// The pages in the navigation. Each belongs to an entry of the bar, whose first page it opens. `g` followed by `key` opens a page.
import { may } from '../store/session.ts';

export type Entry = 'Overview' | 'Alerts' | 'Hosts' | 'Checks' | 'Explore' | 'System';

interface Place {
  readonly label: string;
  readonly entry: Entry;
  readonly href: string;
  readonly key: string;
  /** The name of its tab, if the label is also that of its entry. */
  readonly tab?: string;
  /** The line below its name in the menu. */
  readonly about?: string;
  readonly needs?: 'operator';
}

const PLACES = [
  { label: 'Overview', entry: 'Overview', href: '/', key: 'o' },
  { label: 'Alerts', entry: 'Alerts', href: '/alerts', key: 'a' },
  { label: 'Hosts', entry: 'Hosts', href: '/hosts', key: 'h', tab: 'All hosts' },
  { label: 'Top', entry: 'Hosts', href: '/top', key: 't' },
  { label: 'Compare', entry: 'Hosts', href: '/compare', key: 'p' },
  { label: 'Targets', entry: 'Hosts', href: '/targets', key: 's' },
  { label: 'Checks', entry: 'Checks', href: '/checks', key: 'k' },
  { label: 'Explore', entry: 'Explore', href: '/explore', key: 'e', tab: 'Metrics' },
  { label: 'Logs', entry: 'Explore', href: '/logs', key: 'l', needs: 'operator' },
  { label: 'Dashboards', entry: 'Explore', href: '/dashboards', key: 'd' },
  { label: 'Upkeep', entry: 'System', href: '/upkeep', key: 'u', about: 'Versions, disks, backups and certificates' },
  { label: 'Map', entry: 'System', href: '/map', key: 'm', about: 'The whole system, live' },
  { label: 'Cluster', entry: 'System', href: '/cluster', key: 'c', about: 'Brokers and shards' },
  { label: 'Inspector', entry: 'System', href: '/inspector', key: 'i', about: 'The statecharts, live' },
  {
    label: 'Settings',
    entry: 'System',
    href: '/settings',
    key: ',',
    about: 'Tokens, sign-on and the audit log',
    needs: 'operator',
  },
] as const satisfies readonly Place[];

/** The manual has a link of its own beside the entries. */
export type Section = (typeof PLACES)[number]['label'] | 'Manual';

export const sections: readonly Place[] = PLACES;

export const shownSections = () => sections.filter(({ needs }) => needs === undefined || may(needs));
export const sectionsOf = (entry: Entry | null) => shownSections().filter((section) => section.entry === entry);
export const entryOf = (label: Section | null) => sections.find((section) => section.label === label)?.entry ?? null;
