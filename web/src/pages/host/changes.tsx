// The annotations of a host: its boots, upgrades and new images, and the deploys that people have noted.
import { Index } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { link } from '../../frame/address.ts';
import { whenText } from '../../parts/format.ts';
import { hostName } from '../../store/host.ts';
import type { ShownHost } from './shown-host.ts';
import { tabPath } from './tabs.ts';

const EVERY_MS = 10_000;
const LISTED_MAX = 200;
const AROUND_MS = 15 * 60_000;

export function ChangesTab({ host }: { host: ShownHost }) {
  const query = { start: '-30d', hosts: hostName(host.id), limit: `${LISTED_MAX}` };
  const changes = createRouteAnswer('GET /api/v1/annotations', { call: () => ({ query }), everyMs: EVERY_MS });
  const chartsAt = (atMs: number) =>
    tabPath(host.id, 'charts', { from: `${atMs - AROUND_MS}`, to: `${atMs + AROUND_MS}` });
  return (
    <section class="card panel things">
      <header>
        <h2>Changes of the last 30 days</h2>
        <span class="muted small">Boots, packages, images, restarts of units, and annotations.</span>
      </header>
      <Answered
        answer={changes()}
        what="the changes"
        isNone={({ annotations }) => annotations.length === 0}
        none={<p class="muted">None was noted.</p>}
      >
        {(found) => (
          <ul class="host-changes-list">
            <Index each={found().annotations}>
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
        )}
      </Answered>
    </section>
  );
}
