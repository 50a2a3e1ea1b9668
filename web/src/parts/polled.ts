// An answer of the API that is requested again and again, while the calling component exists and the page is visible.
import { createSignal } from 'solid-js';
import { createLoader, type Loader } from './loader.ts';
import { poll } from './poll.ts';

export interface Polled<Answer> extends Loader {
  /** The last answer. It stays if a request fails. */
  readonly answer: () => Answer | undefined;
}

const RETRY_MS = 2_000;

export function createPolled<Answer>(ask: () => Promise<Answer>, everyMs: (last?: Answer) => number): Polled<Answer> {
  const [answer, setAnswer] = createSignal<Answer>();
  const loader = createLoader(ask, (next) => setAnswer(() => next));
  poll(
    () => (document.hidden || loader.error() !== null ? RETRY_MS : everyMs(answer())),
    async () => (document.hidden ? undefined : loader.load()),
  );
  return { ...loader, answer };
}
