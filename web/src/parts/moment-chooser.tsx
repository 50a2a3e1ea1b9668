// Moves Hosts or Top to a moment of the past (store/moment.ts), and says that it shows one.
import { createEffect, type JSX, Show } from 'solid-js';
import './moment-chooser.css';
import { link } from '../frame/address.ts';
import { useKeys } from '../frame/keyboard.ts';
import { isByMinutes, moment, setMoment } from '../store/moment.ts';
import { serverNow } from '../stream/connection.ts';
import { dayAndSecond, duration, longDuration } from './format.ts';
import { browserNow } from './now.ts';

export const MOMENT_KEYS = [
  ['←', 'earlier'],
  ['→', 'later'],
  ['Esc', 'live'],
] as const;

/** The format of the field, in the browser's time zone: 2026-12-10T07:31:12. */
function fieldText(time: number): string {
  const date = new Date(time * 1000);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().replace(/\..*/, '');
}

/** @param props.step the seconds by which the arrows move. */
export function MomentChooser(props: { step: number }) {
  let field!: HTMLInputElement;
  const now = () => Math.floor(serverNow() / 1000);
  const earlier = () => setMoment((moment() ?? now()) - props.step, moment() === null ? 'push' : 'replace');
  function later(): void {
    const next = (moment() ?? now()) + props.step;
    // Time has passed since the user went back, so the same number of steps would end just before the present.
    setMoment(next > now() - Math.min(60, props.step / 2) ? null : next, 'replace');
  }
  useKeys({ ArrowLeft: earlier, ArrowRight: later, Escape: () => setMoment(null) });
  const show = () => {
    field.value = fieldText(moment() ?? now());
  };
  // In the present, the field has the current time, so that users need to change only a part of it.
  createEffect(() => {
    if (moment() === null) browserNow();
    if (document.activeElement !== field) show();
  });
  return (
    <div class="moment-chooser" data-live={moment() === null}>
      <fieldset class="segmented">
        <legend class="unseen">Move</legend>
        <button
          type="button"
          aria-label="Earlier"
          title={`${duration(props.step * 1000)} earlier (←)`}
          onClick={earlier}
        >
          ‹
        </button>
        <button
          type="button"
          aria-label="Later"
          title={`${duration(props.step * 1000)} later (→)`}
          disabled={moment() === null}
          onClick={later}
        >
          ›
        </button>
      </fieldset>
      <input
        ref={field}
        type="datetime-local"
        step="1"
        min="2000-01-01T00:00"
        aria-label="Moment"
        title="Show another moment"
        onBlur={show}
        onChange={({ currentTarget: { value, validity } }) => {
          if (value !== '' && validity.valid)
            setMoment(new Date(value).getTime() / 1000, moment() === null ? 'push' : 'replace');
        }}
      />
    </div>
  );
}

/** @param props.other the name and path of another page that can show the moment. */
export function MomentNotice(props: { other: readonly [name: string, path: string]; children?: JSX.Element }) {
  const age = (at: number) => {
    browserNow();
    const ms = serverNow() - at * 1000;
    return ms < -5_000 ? 'in the future' : `${longDuration(ms)} ago`;
  };
  return (
    <Show when={moment() === null ? null : { at: moment() ?? 0 }}>
      {(shown) => (
        <p class="moment-notice">
          <span>
            <b>As of {dayAndSecond(shown().at * 1000)}</b>, {age(shown().at)}. {props.children}{' '}
            <Show when={isByMinutes(shown().at)}>
              Only summaries are left, so values end with the last whole minute.{' '}
            </Show>
            <a href={link(`${props.other[1]}?at=${Math.round(shown().at * 1000)}`)}>{props.other[0]} at this moment</a>
          </span>
          <button type="button" class="primary" onClick={() => setMoment(null)}>
            Back to live
          </button>
        </p>
      )}
    </Show>
  );
}
