// The annotations of a host: its boots, upgrades and new images, and the deploys that people have noted.
import { Index, Show } from 'solid-js';
import { link } from '../../frame/address.ts';
import { messageOf, request } from '../../parts/api.ts';
import { whenText } from '../../parts/format.ts';
import { createPolled } from '../../parts/polled.ts';
import { hostName } from '../../store/host.ts';
import type { ShownHost } from './shown-host.ts';
import { tabPath } from './tabs.ts';

const EVERY_MS = 10_000;
const LISTED_MAX = 200;
const AROUND_MS = 15 * 60_000;

export function ChangesTab({ host }: { host: ShownHost }) {
  const query = { start: '-30d', hosts: hostName(host.id), limit: `${LISTED_MAX}` };
  const { answer, error } = createPolled(
    () => request('GET /api/v1/annotations', { query }),
    () => EVERY_MS,
  );
  const chartsAt = (atMs: number) =>
    tabPath(host.id, 'charts', { from: `${atMs - AROUND_MS}`, to: `${atMs + AROUND_MS}` });
  return (
    <section class="card panel things">
      <header>
        <h2>Changes of the last 30 days</h2>
        <span class="muted small">Boots, packages, images, restarts of units, and annotations.</span>
      </header>
      <Show when={error()}>{(problem) => <p class="notice">Changes cannot be read: {messageOf(problem())}</p>}</Show>
      <Show when={answer()?.complete === false}>
        <p class="muted">The list is incomplete: {answer()?.incompleteReason}.</p>
      </Show>
      <Show when={answer()?.complete && answer()?.annotations.length === 0}>
        <p class="muted">None was noted.</p>
      </Show>
      <ul class="host-changes-list">
        <Index each={answer()?.annotations}>
          {(change) => (
            <li>
              <time class="muted">{whenText(change().atMs)}</time>
              <bdi>{change().text}</bdi>
              <a class="small" href={link(chartsAt(change().atMs))}>
                Charts
              </a>
            </li>
          )}
        </Index>
      </ul>
    </section>
  );
}
