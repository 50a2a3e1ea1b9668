// The title of the browser's tab. It begins with the number of firing alerts, so that a tab in the background shows an outage.
import { createEffect, createSignal } from 'solid-js';
import { firing } from '../store/alerts.ts';

const [title, setTitle] = createSignal('');

export { setTitle };

export function showTitle(): void {
  createEffect(() => {
    document.title = `${firing().length > 0 ? `(${firing().length}) ` : ''}${title()} · vedette`;
  });
}
