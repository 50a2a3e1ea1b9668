// The fault `upkeep`: an installed dashboard falls silent, its certificate is not renewed, or a nightly backup fails.
import type { StepOf } from '../format/steps.ts';
import type { Effect, Stage } from './stage.ts';

const certificate = { name: 'vedette.example.com', expiresMs: null, problem: 'is missing: the authority is down' };
const backup = { event: 'ended', directory: '/srv/backups', problem: 'the disk is full' };

/** Sends the report of the part that fails. Healing makes the cluster forget that part. @throws Error if the first broker refuses. */
export async function failUpkeep(stage: Stage, kind: StepOf<'upkeep'>['kind']): Promise<Effect> {
  const { id = '', http = '' } = stage.brokers[0] ?? {};
  async function send(method: 'PUT' | 'DELETE', path: string, body?: object): Promise<void> {
    const answer = await stage.fetchJson(http, `/api/v1/upkeep/${path}`, { method, body });
    if (answer.status >= 300) throw new Error(JSON.stringify(answer.body));
  }
  if (kind === 'backup') await send('PUT', `backups/${id}`, backup);
  else await send('PUT', 'dashboards/scenario', { version: '', ...(kind === 'certificate' && { certificate }) });
  return { touched: () => 1, heal: () => send('DELETE', kind === 'backup' ? `backups/${id}` : 'dashboards') };
}
