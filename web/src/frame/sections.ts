// The pages in the navigation bar. `g` followed by `key` opens a page.
export const sections = [
  { label: 'Hosts', href: '/', key: 'h' },
  { label: 'Targets', href: '/targets', key: 's' },
  { label: 'Top', href: '/top', key: 't' },
  { label: 'Explore', href: '/explore', key: 'e' },
  { label: 'Logs', href: '/logs', key: 'l' },
  { label: 'Checks', href: '/checks', key: 'k' },
  { label: 'Dashboards', href: '/dashboards', key: 'd' },
  { label: 'Alerts', href: '/alerts', key: 'a' },
  { label: 'Cluster', href: '/cluster', key: 'c' },
  { label: 'Inspector', href: '/inspector', key: 'i' },
  { label: 'Settings', href: '/settings', key: ',' },
] as const;

export type Section = (typeof sections)[number]['label'];
