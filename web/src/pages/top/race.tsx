// The bars of a ranking of hosts.
import { createEffect, createMemo, For, on, Show } from 'solid-js';
import type { OnScreen } from '../../charts/on-screen.ts';
import { Sparkline } from '../../charts/sparkline.tsx';
import { nextTop, shareScale } from '../../charts/value-scale.ts';
import { link } from '../../frame/address.ts';
import { TroublePill } from '../../parts/host-state.tsx';
import { hostName } from '../../store/host.ts';
import { isOfGrowth, metricScale } from '../../store/metrics.ts';
import { FUNCTIONS, rankedHostPath } from './top-controls.tsx';
import { type Ranking, SPARK_SECONDS, type Top } from './top-data.ts';

const GLIDE = { duration: 550, easing: 'cubic-bezier(.3,.8,.3,1)' };

export function Race(props: { ranking: Ranking; places: readonly string[]; top: Top; onScreen: OnScreen }) {
  let list!: HTMLOListElement;
  const terms = () => props.ranking.terms;
  const values = createMemo(() => new Map(props.ranking.rows.map(({ hostId, value }) => [hostId, value])));
  const scale = createMemo(() => metricScale(terms().metric, terms().series, terms().fn === 'rate'));
  const longest = createMemo((before: number) => {
    const highest = Math.max(0, ...props.places.map((hostId) => values().get(hostId) ?? 0));
    return scale() === shareScale ? 1 : nextTop({ ...scale(), least: 1e-9 }, before, highest);
  }, 0);
  const lengthOf = (value: number | null | undefined) => ({
    transform: `scaleX(${Math.min(1, Math.max(0, (value ?? 0) / longest()))})`,
  });
  const functionName = () => FUNCTIONS.find(([name]) => name === terms().fn)?.[1].toLowerCase();

  function glide(now: readonly string[], before: readonly string[] = []): void {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    now.forEach((hostId, at) => {
      const lane = list.children[at] as HTMLElement | undefined;
      const from = before.indexOf(hostId);
      if (lane === undefined || from < 0 || from === at) return;
      lane.animate([{ transform: `translateY(${(from - at) * lane.offsetHeight}px)` }, { transform: 'none' }], GLIDE);
    });
  }
  createEffect(on(() => props.places, glide));

  return (
    <section class="card race">
      <ol ref={list}>
        <For each={props.places}>
          {(hostId, at) => {
            const trouble = createMemo(() => props.top.troubleOf(hostId));
            return (
              <li data-host={hostId} data-old={trouble() !== null} ref={(lane) => props.onScreen.watch(lane, hostId)}>
                <a class="lane" href={link(rankedHostPath(hostId))}>
                  <span class="rank">{at() + 1}</span>
                  <span class="who">
                    <b>{hostName(hostId)}</b>
                    <TroublePill trouble={trouble()} />
                  </span>
                  <span class="track">
                    <i style={lengthOf(values().get(hostId))} />
                  </span>
                  <span class="figure">{scale().format(values().get(hostId))}</span>
                  <Sparkline
                    data={() => props.top.history(hostId)}
                    seconds={SPARK_SECONDS}
                    {...(scale() === shareScale ? { top: 1 } : {})}
                    isOld={trouble() !== null}
                    label={`${terms().metric.label} of ${hostId}, 5 minutes`}
                  />
                </a>
              </li>
            );
          }}
        </For>
      </ol>
      <Show when={props.ranking.rows.find(({ other }) => other)}>
        {(rest) => (
          <div class="lane muted others">
            <span />
            <span>the others</span>
            <span class="track">
              <Show when={!isOfGrowth(terms().fn)}>
                <i style={lengthOf(rest().value)} />
              </Show>
            </span>
            <span class="figure">{scale().format(rest().value)}</span>
            <span class="small">
              {isOfGrowth(terms().fn) ? 'sum' : functionName()} of {props.ranking.hostsConsidered - props.places.length}
            </span>
          </div>
        )}
      </Show>
    </section>
  );
}
