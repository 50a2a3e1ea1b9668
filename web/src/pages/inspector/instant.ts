// The instant that the inspector shows. It is part of the address, so that a link or a reload opens the same picture.
import { createEffect, createSignal, onCleanup } from 'solid-js';
import { query, setQuery } from '../../frame/address.ts';
import type { Source } from './source.ts';

/** Browsers limit how often the address may change, and playback changes the instant with each frame. */
const SETTLED_MS = 200;

/** Null stands for the present. */
export function createInstant(source: Source) {
  const { isLive, began, failures, span } = source;
  const given = Number.parseFloat(query('at') ?? '');
  // The lab is live and has a beginning. Its address is that of a run, which starts anew.
  const isInAddress = !isLive || began === null;
  const first = isLive ? null : (failures?.[0]?.at ?? span()[0]);
  const [instant, setInstant] = createSignal(isInAddress && Number.isFinite(given) ? given : first);
  createEffect(() => {
    const at = instant();
    if (!isInAddress) return;
    const timer = setTimeout(() => setQuery({ at: at === first ? null : String(at) }, 'replace'), SETTLED_MS);
    onCleanup(() => clearTimeout(timer));
  });
  return [instant, setInstant] as const;
}
