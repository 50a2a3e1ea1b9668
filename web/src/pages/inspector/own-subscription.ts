// The subscription of the map, whose statechart the map and the inspector mark as this page's.
import { createEffect, createRoot } from 'solid-js';
import { path } from '../../frame/address.ts';

export const OWN_NAME = `page-${Math.random().toString(36).slice(2, 8)}`;

export const isOwnSubscription = (id: string): boolean =>
  id.startsWith('dashboard/subscription/') && id.endsWith(`/${OWN_NAME}`);

/** Keeps the subscription while the user looks at it in the inspector. */
export function endAfterInspector(unsubscribe: () => void): void {
  createRoot((dispose) =>
    createEffect(() => {
      if (path() === '/inspector') return;
      unsubscribe();
      dispose();
    }),
  );
}
