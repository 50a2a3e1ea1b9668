// A strip for the last day: the gaps without rows, and the share of the day with rows. A click on a gap shows that time in the charts.
import { createMemo, Index, Show } from 'solid-js';
import { uptimeText } from '../../../../src/core/base/text/rounding.ts';
import { lastValue } from '../../answers/answer.ts';
import { noteOf } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import type { Range } from '../../charts/time-view.ts';
import { dayAndTime } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import { gapsIn } from '../../store/gaps.ts';
import type { Host } from '../../store/host.ts';
import { LONG_PATIENCE_MS } from '../../store/moment.ts';
import { serverNow } from '../../stream/connection.ts';

const DAY = 86_400;
const STEP = 60;
/** The strip is hidden until the host has reported for this many seconds. */
const MIN_SECONDS = 3600;
const ASK_EVERY_MS = 5 * 60_000;

export function Presence(props: { host: Host; onChoose: (range: Range) => void }) {
  const uptime = createRouteAnswer('GET /api/v1/hosts/{id}/metrics', {
    call: () => ({
      params: { id: props.host.hostId },
      query: { metrics: 'system.uptime', fn: 'last', step: `${STEP}s`, start: `-${DAY}s` },
    }),
    everyMs: ASK_EVERY_MS,
    patienceMs: LONG_PATIENCE_MS,
  });
  /** The minutes in which the host reported its uptime, in seconds since 1970. */
  const minutes = createMemo(() => lastValue(uptime())?.timestamps.map((time) => time / 1000) ?? null);
  const now = createMemo(() => {
    browserNow();
    return Math.floor(serverNow() / 1000 / STEP) * STEP;
  });

  const shown = createMemo(() => {
    const times = minutes();
    const first = Math.min(props.host.firstSeen / 1000, times?.[0] ?? Number.POSITIVE_INFINITY);
    const [from, to] = [Math.max(now() - DAY, first), now()];
    if (times === null || times.length === 0 || to - from < MIN_SECONDS) return null;
    // Unless the host is offline, the time after its last known minute is no gap: rows may have arrived since the request.
    const end = props.host.state === 'offline' ? to : Math.min(to, (times.at(-1) ?? to) + STEP);
    // A gap after a minute with rows begins when that minute ends.
    const gaps = gapsIn(times, end, { start: from, step: STEP }).map(
      ([start, stop]): Range => [start === from ? start : start + STEP, stop],
    );
    const missing = gaps.reduce((sum, [start, stop]) => sum + stop - start, 0);
    return { from, to, gaps, share: 1 - missing / (to - from) };
  });

  return (
    <Show
      when={shown()}
      fallback={
        <Show when={!minutes()?.length && noteOf(uptime(), 'the uptime')}>
          {(note) => (
            <span class="muted small" title={note()}>
              gaps unknown
            </span>
          )}
        </Show>
      }
    >
      {(day) => {
        const part = (seconds: number) => `${(100 * seconds) / (day().to - day().from)}%`;
        return (
          <div class="presence muted small" data-answer={props.host.current ? uptime().state : 'old'}>
            {Math.round((day().to - day().from) / 3600)} h
            <div class="strip">
              {/* A gap keeps its button, and the focus, when the others change. */}
              <Index each={day().gaps}>
                {(gap) => {
                  const text = () => `No rows from ${dayAndTime(gap()[0] * 1000)} to ${dayAndTime(gap()[1] * 1000)}`;
                  const choose = ([from, to]: Range) =>
                    props.onChoose([from - (to - from) / 2, Math.min(day().to, to + (to - from) / 2)]);
                  return (
                    <button
                      type="button"
                      title={text()}
                      aria-label={text()}
                      style={{ left: part(gap()[0] - day().from), width: part(gap()[1] - gap()[0]) }}
                      onClick={() => choose(gap())}
                    />
                  );
                }}
              </Index>
            </div>
            online {uptimeText(day().share)}
          </div>
        );
      }}
    </Show>
  );
}
