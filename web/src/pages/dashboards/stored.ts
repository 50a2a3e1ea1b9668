// Reads and writes a saved dashboard.
import type { Dashboard as Content } from '../../../../src/core/features/saved-dashboards/model.ts';
import { unlessGone } from '../../answers/change.ts';
import { createAnswer, type Reading } from '../../answers/read.ts';
import { type Json, request } from '../../parts/api.ts';

export type Dashboard = Content & Pick<Json<'Dashboard'>, 'name' | 'version' | 'incompleteReason'>;

const EVERY_MS = 10_000;

export const dashboardPath = (name: string): string => `/dashboards/${encodeURIComponent(name)}`;

/** Null if there is none of this name. */
export const fetchDashboard = (name: string, signal?: AbortSignal): Promise<Dashboard | null> =>
  request('GET /api/v1/dashboards/{name}', { params: { name }, signal }).catch((error: unknown) => {
    unlessGone(error);
    return null;
  });

/** Fails if the dashboard no longer has the version in `body`. */
export const saveDashboard = (name: string, body: Partial<Content> & { version: number }): Promise<Dashboard> =>
  request('PUT /api/v1/dashboards/{name}', { params: { name }, body });

export const deleteDashboard = (name: string): Promise<unknown> =>
  request('DELETE /api/v1/dashboards/{name}', { params: { name } }).catch(unlessGone);

/** It has no name, so it is not kept: an earlier visit must not give a page the version that its changes build on. */
export const createStored = (name: string): Reading<Dashboard | null> =>
  createAnswer<Dashboard | null>({ ask: (_input, signal) => fetchDashboard(name, signal), everyMs: EVERY_MS });
