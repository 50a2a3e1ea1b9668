// The log lines of a host in the visible range. While that is live, new lines are added.
import { createMemo, createSignal, Show } from 'solid-js';
import { query } from '../../frame/address.ts';
import { may } from '../../store/session.ts';
import { findLines } from '../logs/found-lines.ts';
import { Filters, Found } from '../logs/logs.tsx';
import type { ShownHost } from './shown-host.ts';

function Lines({ host: { id, view } }: { host: ShownHost }) {
  const [repeats, setRepeats] = createSignal(0);
  function range(): Record<string, string> {
    if (view.isLive()) return { from: `-${view.window()}s`, follow: 'start' };
    const [from, to] = view.range();
    return { from: `${Math.round(from * 1000)}`, to: `${Math.round(to * 1000)}` };
  }
  const found = findLines(
    createMemo(() => {
      repeats();
      const filters = ['text', 'unit', 'container', 'priority'].map((name) => [name, query(name) ?? '']);
      return { ...Object.fromEntries(filters), ...range(), host: id };
    }),
  );
  const showEarlier = (toMs: number) => view.zoom([view.range()[0], toMs / 1000]);
  return (
    <div class="host-logs">
      <Filters hasHost={false} onRepeat={() => setRepeats(repeats() + 1)} />
      <Found found={found()} isFollowing={view.isLive()} onEarlier={showEarlier} />
    </div>
  );
}

export const LogsTab = (props: { host: ShownHost }) => (
  <Show when={may('operator')} fallback={<p class="muted">Only admins and operators search logs.</p>}>
    <Lines host={props.host} />
  </Show>
);
