// The annotations of a host: its boots, upgrades and new images, and the deploys that people have noted.
import { createSignal, Index, Show } from 'solid-js';
import { link } from '../../frame/address.ts';
import { type Json, messageOf, request } from '../../parts/api.ts';
import { whenText } from '../../parts/format.ts';
import { createLoader } from '../../parts/loader.ts';
import { poll } from '../../parts/poll.ts';
import { hostName } from '../../store/host.ts';
import type { ShownHost } from './shown-host.ts';
import { tabPath } from './tabs.ts';

const EVERY_MS = 10_000;
const LISTED_MAX = 200;
const AROUND_MS = 15 * 60_000;

export function ChangesTab({ host }: { host: ShownHost }) {
  const [changes, setChanges] = createSignal<readonly Json<'Annotation'>[] | null>(null);
  const query = { start: '-30d', hosts: hostName(host.id), limit: `${LISTED_MAX}` };
  const { load, error } = createLoader(
    () => request('GET /api/v1/annotations', { query }),
    ({ annotations }) => setChanges(annotations),
  );
  poll(() => EVERY_MS, load);
  const chartsAt = (atMs: number) =>
    tabPath(host.id, 'charts', { from: `${atMs - AROUND_MS}`, to: `${atMs + AROUND_MS}` });
  return (
    <section class="card panel things">
      <header>
        <h2>{changes()?.length === LISTED_MAX ? `The last ${LISTED_MAX} changes` : 'Changes of the last 30 days'}</h2>
        <span class="muted small">Boots, packages, images, restarts of units, and annotations.</span>
      </header>
      <Show when={error()}>{(problem) => <p class="notice">Changes cannot be read: {messageOf(problem())}</p>}</Show>
      <Show when={changes()?.length === 0}>
        <p class="muted">None was noted.</p>
      </Show>
      <ul class="host-changes-list">
        <Index each={changes()}>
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
