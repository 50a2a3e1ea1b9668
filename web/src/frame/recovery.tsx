// Keeps a page alive through errors, restarts and upgrades of the dashboard.
import { createEffect, ErrorBoundary, type JSX, on, onCleanup, Show } from 'solid-js';
import { freshValue } from '../answers/answer.ts';
import { createAnswer, refreshAnswers } from '../answers/read.ts';
import { fetchFirstPage, messageOf } from '../parts/api.ts';
import { browserNow } from '../parts/now.ts';
import { linkState, linkStatus } from '../stream/connection.ts';

const RETRY_MS = 10_000;

/** The errors of `import()`. They have no class of their own, but the bundler reports each one. */
const loadErrors = new WeakSet<object>();
addEventListener('vite:preloadError', ({ payload }) => loadErrors.add(payload));

/** The name of the first script. It has a hash of all code of the pages. */
const buildOf = (page: Document): string => page.querySelector('script[type="module"]')?.getAttribute('src') ?? '';

/** The build that the dashboard serves now. */
const askBuild = async (_input: unknown, signal: AbortSignal): Promise<string> =>
  buildOf(new DOMParser().parseFromString(await fetchFirstPage(signal), 'text/html'));

/** A reload would lose what somebody is entering, so it waits for that. */
function reloadWhen(isDue: () => boolean): void {
  const isEntering = () =>
    document.querySelector('dialog[open], :is(input, textarea, [contenteditable]):focus') !== null;
  createEffect(() => {
    if (!isDue()) return;
    // Reading the clock runs this again in a second.
    if (isEntering()) browserNow();
    else location.reload();
  });
}

/** When a lost connection is back, the page asks for everything again. If the dashboard has been upgraded meanwhile, it reloads. */
export function followRestarts(): void {
  createEffect(
    on(linkState, (state, before) => {
      if (state === 'live' && before === 'lost') void refreshAnswers();
    }),
  );
  // A quick restart, or a change to another dashboard behind a proxy, does not count as a lost connection.
  const build = createAnswer({ name: 'build', input: () => linkStatus()?.reconnects || null, ask: askBuild });
  reloadWhen(() => ![undefined, '', buildOf(document)].includes(freshValue(build())));
}

/** Browsers remember that a module has failed to load, so only a reload tries it again. */
function Unloaded() {
  const build = createAnswer({ name: 'build', ask: askBuild });
  // If the reload has not helped, the next one waits.
  const [entry] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
  const earliestMs = entry?.type === 'reload' ? performance.timeOrigin + RETRY_MS : 0;
  reloadWhen(() => build().state === 'fresh' && browserNow() >= earliestMs);
  return (
    <p class="notice view-problem" data-tone="bad" role="alert">
      This view could not be loaded. The page reloads by itself when the dashboard answers.
    </p>
  );
}

function Broken(props: { error: unknown; retry: () => void }) {
  console.error(props.error);
  const timer = setTimeout(props.retry, RETRY_MS);
  onCleanup(() => clearTimeout(timer));
  return (
    <p class="notice view-problem" data-tone="bad" role="alert">
      This view has failed, and will be drawn again in a moment: {messageOf(props.error)}
    </p>
  );
}

/** An error in the children costs only them, and only until its cause is gone. */
export function Guarded(props: { children: JSX.Element }) {
  return (
    <ErrorBoundary
      fallback={(error: object, retry) => (
        <Show when={loadErrors.has(error)} fallback={<Broken error={error} retry={retry} />}>
          <Unloaded />
        </Show>
      )}
    >
      {props.children}
    </ErrorBoundary>
  );
}
