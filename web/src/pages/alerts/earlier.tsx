// The alerts that have ended.
import { For } from 'solid-js';
import { link } from '../../frame/address.ts';
import { duration, whenText } from '../../parts/format.ts';
import { pastAlerts } from '../../store/alerts.ts';
import { linkOf } from './alert-card.tsx';
import { LogLines } from './log-lines.tsx';
import { createLongList } from './long-list.tsx';

const SHOWN = 12;

export function Earlier() {
  const list = createLongList(pastAlerts, ({ text }) => text, SHOWN);
  return (
    <section class="card part">
      <header>
        <h2>Earlier</h2>
      </header>
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th>Ended</th>
              <th>What</th>
              <th class="number">Lasted</th>
            </tr>
          </thead>
          <tbody>
            <For each={list.shown()} fallback={<Nothing text="No alert has ended yet." />}>
              {(alert) => (
                <tr>
                  <td>{whenText(alert.sinceMs)}</td>
                  <td class="words">
                    <a href={link(linkOf(alert, `?from=${alert.firedMs - 600_000}&to=${alert.sinceMs + 120_000}`))}>
                      {alert.text}
                    </a>
                    {alert.acknowledged && <p class="muted small">acknowledged by {alert.acknowledged.by}</p>}
                    <LogLines alert={alert} />
                  </td>
                  <td class="number">{duration(alert.sinceMs - alert.firedMs)}</td>
                </tr>
              )}
            </For>
          </tbody>
        </table>
      </div>
      <list.More />
    </section>
  );
}

const Nothing = (props: { text: string }) => (
  <tr>
    <td class="muted" colSpan={3}>
      {props.text}
    </td>
  </tr>
);
