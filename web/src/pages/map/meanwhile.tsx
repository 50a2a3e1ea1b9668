// The chart of one host while brokers fail. It shows that no row is lost.
import { type Accessor, createEffect, createMemo, createSignal, onCleanup } from 'solid-js';
import { LineChart } from '../../charts/line-chart.tsx';
import { createTimeView } from '../../charts/time-view.ts';
import { shareScale } from '../../charts/value-scale.ts';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { useKeys } from '../../frame/keyboard.ts';
import { hostPath, link } from '../../frame/address.ts';
import { ExploreLink, whenOf } from '../../panels/explore-link.tsx';
import { metricLines } from '../../panels/fleet-queries.ts';
import { count, percent } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import { usualStep } from '../../store/gaps.ts';
import { createHostRows } from '../../store/host-rows.ts';
import { metricOf } from '../../store/metrics.ts';
import { newestMoment } from '../../store/newest-moment.ts';
import { gauge, newest } from '../../store/points.ts';
import { serverNow, subscribe } from '../../stream/connection.ts';
import { useLeaderless } from '../host/leaderless.ts';
import { endAfterInspector, OWN_NAME } from '../inspector/own-subscription.ts';

const SECONDS = 90;
const METRIC = 'system.cpu.utilization';
/** In normal operation, this many rows may be on their way. */
const USUAL_DELAY = 2;
const ELECTIONS_EVERY_MS = 2_000;

export function watchHost(chosen: Accessor<string | undefined>) {
  const hostId = createMemo(chosen);
  const rows = createHostRows(2 * SECONDS);
  const [version, setVersion] = createSignal(0);
  const since = serverNow() / 1000;
  createEffect(() => {
    const watched = hostId();
    if (watched === undefined) return;
    const unsubscribe = subscribe(
      { hosts: [watched], metrics: [METRIC], delivery: 'every', backfillMs: SECONDS * 1000, name: OWN_NAME },
      {
        data(message) {
          for (const part of message.rows) rows.add(part);
          if (message.rows.length > 0) setVersion((before) => before + 1);
        },
      },
    );
    onCleanup(() => endAfterInspector(unsubscribe));
  });

  const times = () => {
    version();
    return rows.times;
  };
  /** Rows that are missing between two others, since the page was opened. */
  const missing = createMemo(() => {
    const step = usualStep(times());
    return times().reduce((sum, time, at, all) => {
      const before = all[at - 1];
      return before === undefined || before < since ? sum : sum + Math.max(0, Math.round((time - before) / step) - 1);
    }, 0);
  });
  /** The number of rows that wait at the host, estimated from the age of the newest row. 0 if the delay is normal. */
  const waiting = () => {
    browserNow();
    const last = times().at(-1);
    if (last === undefined) return 0;
    const late = Math.floor((serverNow() / 1000 - last) / usualStep(times()));
    return late > USUAL_DELAY ? late : 0;
  };
  return { hostId, rows, version, missing, waiting };
}

type WatchedHost = ReturnType<typeof watchHost>;

export function Meanwhile(props: { host: WatchedHost; hostId: string; shard: number | null; skewMs: number }) {
  const { host } = props;
  const elections = useLeaderless(
    createMemo(() => props.shard),
    ELECTIONS_EVERY_MS,
  );
  const leaderless = () =>
    elections().map(([from, to, kind]) => [(from + props.skewMs) / 1000, (to + props.skewMs) / 1000, kind] as const);
  const end = createMemo(() => {
    host.version();
    return newestMoment(null, host.rows.times.at(-1));
  });
  const view = createTimeView([SECONDS], SECONDS, end);
  useKeys({ ' ': view.toggle, Escape: view.goLive });
  const table = createMemo(() => {
    host.version();
    return host.rows.between(...view.range());
  });
  const proof = () => {
    if (host.version() === 0) return 'waiting for a row';
    if (host.waiting() > 0) return `${count(host.waiting(), 'row')} not here yet`;
    return `${count(host.missing(), 'row')} missing`;
  };
  return (
    <section class="card meanwhile">
      <header>
        <h2>
          Meanwhile, <a href={link(hostPath(props.hostId))}>{props.hostId}</a>
        </h2>
        <span class="muted small">
          CPU <b>{host.waiting() > 0 ? '–' : percent(newest(table().columns.get(METRIC)?.values ?? []))}</b>
        </span>
        <ExploreLink spec={metricLines(metricOf(METRIC), [props.hostId], { fn: '' })} when={whenOf(view)} about="CPU" />
        <output data-tone={host.version() === 0 || host.waiting() + host.missing() > 0 ? 'warn' : 'ok'}>
          {proof()}
        </output>
      </header>
      <LineChart
        title="CPU"
        hasHead={false}
        form="area"
        scale={shareScale}
        top={1}
        times={table().times}
        lines={[{ name: 'CPU', colour: '--series-1', points: gauge(table().columns.get(METRIC)?.values ?? []) }]}
        view={view}
        leaderless={leaderless()}
      />
      <WhatChanged view={view} hosts={[props.hostId]} />
    </section>
  );
}
