// The hosts on the first page: a live card for each of a few. A larger fleet gets one mark for each host, and six cards.
import { createMemo, For, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { hostPath, link } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { Notice } from '../../parts/problem.tsx';
import { firing, isUrgent } from '../../store/alerts.ts';
import { createFleet } from '../../store/fleet.ts';
import { type Host, hostName } from '../../store/host.ts';
import { sortHosts } from '../hosts/choose-hosts.ts';
import { createLiveFleet } from '../hosts/fleet-view.tsx';
import { HostCard } from '../hosts/host-card.tsx';
import { byTone, hostThing, isWatched, type Tone, WORST_FIRST } from './watched.ts';

const ALL_CARDS_MAX = 12;
const CHOSEN = 6;
const MARKS_MAX = 2_000;
const WORDS = { bad: 'critical', warn: 'with warnings', none: 'unknown', ok: 'well' } as const;

/** Only the hosts on cards are streamed, so the page costs little for any fleet. */
export function createShownFleet() {
  const fleet = createFleet();
  const hosts = createMemo(() =>
    sortHosts(
      fleet.hosts.filter((host) => host.kind === 'host' && isWatched(host)),
      'name',
      () => null,
    ),
  );
  const isLarge = createMemo(() => hosts().length > ALL_CARDS_MAX);
  /** The worst of a host's state and its alerts. */
  const tones = createMemo(() => {
    const all = new Map(hosts().map((host) => [host.hostId, hostThing(host).tone]));
    for (const alert of firing())
      if (all.has(alert.host) && all.get(alert.host) !== 'bad') all.set(alert.host, isUrgent(alert) ? 'bad' : 'warn');
    return all;
  });
  const toneOf = ({ hostId }: Host): Tone => tones().get(hostId) ?? 'none';

  // They are asked for once, so that cards change places only when a host gets better or worse.
  const query = { metric: 'system.cpu.utilization', start: '-1m', k: `${CHOSEN}` };
  const top = createRouteAnswer('GET /api/v1/topk', { call: () => (isLarge() ? { query } : null) });
  const busiest = () => (top().state === 'loading' ? null : (lastValue(top())?.rows.map(({ hostId }) => hostId) ?? []));
  function choose(): readonly Host[] {
    if (!isLarge()) return hosts();
    const busy = busiest();
    if (busy === null) return [];
    return hosts()
      .map((host) => ({ host, tone: toneOf(host), isBusy: Number(busy.includes(host.hostId)) }))
      .sort((a, b) => byTone(a, b) || b.isBusy - a.isBusy)
      .slice(0, CHOSEN)
      .map(({ host }) => host);
  }
  const cards = createMemo(choose, [], {
    equals: (a, b) => a.length === b.length && a.every((one, at) => one === b[at]),
  });
  return { fleet, view: createLiveFleet(fleet), hosts, cards, isLarge, toneOf };
}

export function FleetSummary(props: { shown: ReturnType<typeof createShownFleet>; isKnown: boolean }) {
  const { hosts, cards, isLarge, view } = props.shown;
  const isKnown = createMemo(() => props.isKnown);
  const toneOf = (host: Host) => (isKnown() ? props.shown.toneOf(host) : 'none');
  const tones = createMemo(() => hosts().map(toneOf));
  const total = (tone: Tone) => tones().filter((one) => one === tone).length;
  return (
    <>
      <Show when={isLarge()}>
        <section class="card box">
          <header>
            <h2>{count(hosts().length, 'host')}</h2>
            <For each={WORST_FIRST.filter((tone) => total(tone) > 0)}>
              {(tone) => (
                <span class="muted small">
                  <i class="sign" data-tone={tone} /> {total(tone)} {WORDS[tone]}
                </span>
              )}
            </For>
            <a href={link('/hosts')}>All hosts</a>
          </header>
          {/* The keyboard and screen readers have the page "Hosts" instead of a thousand links. */}
          <div class="fleet-marks" aria-hidden="true" data-dense={hosts().length > 300}>
            <For each={hosts().length > MARKS_MAX ? [] : hosts()}>
              {(host) => (
                <a
                  class="sign"
                  href={link(hostPath(host.hostId))}
                  tabindex="-1"
                  title={hostName(host.hostId)}
                  data-tone={toneOf(host)}
                />
              )}
            </For>
          </div>
        </section>
        <p class="muted small">Hosts with a problem come first, then the busiest.</p>
      </Show>
      <Show when={cards().length > 0}>
        <Notice text={view.notice()} />
        <div class="cards" data-answer={view.answer().state}>
          <For each={cards()}>{(host) => <HostCard fleet={view} host={host} />}</For>
        </div>
      </Show>
    </>
  );
}
