// The routes for the upkeep of vedette itself: its dashboards and backups.
import type { Entries } from './entry.ts';

const ONLY_DASHBOARDS = 'only dashboards may call it, and it changes no setting';
const ofBackup = { at: 'broker', access: 'admin', params: { id: 'The id of the broker.' } } as const;

export const upkeep = {
  'GET /api/v1/upkeep': {
    summary:
      'Returns the installed dashboards with their certificates, the scheduled backups, the last outage, and what a restore has left.',
    at: 'forwarded',
    access: 'viewer',
    answer: 'Upkeep',
  },
  'PUT /api/v1/upkeep/dashboards/{name}': {
    summary: 'An installed dashboard says that it runs. From then on, `dashboard-down` fires if none does.',
    at: 'broker',
    access: 'dashboard',
    whyOpen: ONLY_DASHBOARDS,
    params: { name: 'The name of its host.' },
    body: 'DashboardReport',
    answer: 'Noted',
  },
  'DELETE /api/v1/upkeep/dashboards': {
    summary: 'Forgets all dashboards, until one reports again. `vedette uninstall` calls it.',
    at: 'broker',
    access: 'dashboard',
    whyOpen: ONLY_DASHBOARDS,
    answer: 'Noted',
  },
  'DELETE /api/v1/upkeep/message-hold': {
    summary:
      'Confirms that a restored cluster is no trial, so that its messages, nightly backups, remote write and copy in Redis go on.',
    at: 'forwarded',
    access: 'admin',
    answer: 'Noted',
  },
  'PUT /api/v1/upkeep/backups/{id}': {
    ...ofBackup,
    summary: 'A nightly backup reports. From then on, `backup-failing` fires if one fails or is late.',
    body: 'BackupReport',
    answer: 'Noted',
  },
  'DELETE /api/v1/upkeep/backups/{id}': {
    ...ofBackup,
    summary: 'Says that no backups of this broker are expected any more.',
    answer: 'Noted',
  },
} as const satisfies Entries;
