// Keeps a dashboard, or the list of them, up to date with the changes of others and of this page.
import { createSignal } from 'solid-js';
import { ApiError, isTransient, type Json, messageOf, request } from '../../parts/api.ts';
import { poll } from '../../parts/poll.ts';

export type Dashboard = Json<'Dashboard'>;
export type SavedPanel = Json<'Panel'>;

const EVERY_MS = 10_000;

export const dashboardPath = (name: string): string => `/dashboards/${encodeURIComponent(name)}`;

const isMissing = (error: unknown): boolean => error instanceof ApiError && error.code === 'NOT_FOUND';

export const fetchDashboard = (name: string): Promise<Dashboard> =>
  request('GET /api/v1/dashboards/{name}', { params: { name } });

/** Fails if the dashboard no longer has the version in `body`. */
export const saveDashboard = (name: string, body: Json<'NewDashboard'> & { version: number }): Promise<Dashboard> =>
  request('PUT /api/v1/dashboards/{name}', { params: { name }, body });

export const deleteDashboard = (name: string): Promise<unknown> =>
  request('DELETE /api/v1/dashboards/{name}', { params: { name } });

export function createStored<Answer extends object>(ask: () => Promise<Answer>) {
  const isSame = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
  const [answer, setAnswer] = createSignal<Answer | null>(null, { equals: isSame });
  const [loadError, setLoadError] = createSignal<unknown>(null);
  // Separate, because a load follows every change, and must not clear the error of that change.
  const [changeProblem, setChangeProblem] = createSignal('');
  const [isChanging, setChanging] = createSignal(false);
  let requests = 0;

  async function load(): Promise<void> {
    const own = ++requests;
    try {
      const found = await ask();
      if (own !== requests) return;
      setAnswer(() => found);
      setLoadError(null);
    } catch (error) {
      if (own !== requests) return;
      if (isMissing(error)) setAnswer(null);
      if (answer() === null || !isTransient(error)) setLoadError(error);
    }
  }

  /** Ignores a change while another one runs: it would have the old version. */
  async function change(make: () => Promise<unknown>): Promise<void> {
    if (isChanging()) return;
    setChanging(true);
    setChangeProblem('');
    await make().catch((error: unknown) => setChangeProblem(messageOf(error)));
    await load();
    setChanging(false);
  }

  poll(() => EVERY_MS, load);
  return {
    answer,
    isMissing: () => isMissing(loadError()),
    isChanging,
    problem: () => changeProblem() || (loadError() === null ? '' : messageOf(loadError())),
    change,
    load,
  };
}
