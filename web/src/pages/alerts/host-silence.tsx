// For the page of a host: until when it is silenced, and the buttons that begin and end a silence.
import { createSignal, For, Show } from 'solid-js';
import { findLabel, type Labels, matchValues } from '../../../../src/core/data/model/labels.ts';
import { compileGlob } from '../../../../src/core/data/model/names.ts';
import { lastValue } from '../../answers/answer.ts';
import { noteOf } from '../../answers/answered.tsx';
import { link } from '../../frame/address.ts';
import { whenText } from '../../parts/format.ts';
import { SilenceDialog } from '../../parts/silence-dialog.tsx';
import { activeAlerts } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';
import { may } from '../../store/session.ts';
import { createSilences, type Silence } from './alerts-data.ts';
import { SilenceButton } from './silences/end-silences.tsx';
import { selectionText, untilText } from './silence-text.ts';

/** A silence that begins within this time is announced. */
const SOON_MS = 24 * 3_600_000;

const matches = (glob: string, text: string): boolean => compileGlob(glob)(text);

export function HostSilence(props: { hostId: string; labels: Labels }) {
  const answer = createSilences();
  const silences = () => lastValue(answer())?.silences ?? [];
  const [isOpen, setOpen] = createSignal(false);

  const hasLabel = (name: string) => findLabel(props.labels, name) !== undefined;
  const ofHost = ([name, glob]: [string, string]) => hasLabel(name) && matchValues(glob)(findLabel(props.labels, name));

  /** `some` if the silence names rules, or labels that only an alert can have. */
  function coverage({ id, hosts, rules, labels = {}, matchers }: Silence): 'all' | 'some' | 'none' {
    // Only the brokers evaluate matchers, and only for alerts.
    if (matchers !== undefined)
      return activeAlerts().some(({ hostId, silencedBy }) => hostId === props.hostId && silencedBy.includes(id))
        ? 'some'
        : 'none';
    const pairs = Object.entries(labels);
    const isNamed = hosts.some((glob) => matches(glob, props.hostId) || matches(glob, hostName(props.hostId)));
    const isOther = pairs.some((pair) => hasLabel(pair[0]) && !ofHost(pair));
    if (isOther || !(hosts.length === 0 ? pairs.some(ofHost) : isNamed)) return 'none';
    return rules.length === 0 && pairs.every(ofHost) ? 'all' : 'some';
  }

  const covering = (kind: 'all' | 'some', isActive: boolean) =>
    silences().filter((silence) => coverage(silence) === kind && silence.active === isActive);
  const last = (list: readonly Silence[]) =>
    list.toSorted((a, b) => (b.window?.until ?? 0) - (a.window?.until ?? 0))[0];

  function notes(): { text: string; silence: Silence }[] {
    const [whole, part] = [last(covering('all', true)), last(covering('some', true))];
    const silence = whole ?? part;
    if (silence?.window)
      return [{ text: `${whole ? '' : 'partly '}silenced ${untilText(silence.window.until)}`, silence }];
    const soon = covering('all', false).find(({ window }) => window !== null && window.from < Date.now() + SOON_MS);
    return soon?.window ? [{ text: `will be silenced at ${whenText(soon.window.from)}`, silence: soon }] : [];
  }

  /** Wider and weekly silences are ended on the page "Alerts". */
  const own = () => covering('all', true).filter(({ hosts, weekly }) => hosts.join() === props.hostId && !weekly);

  return (
    <>
      <For each={notes()}>
        {({ text, silence }) => (
          <a
            class="pill"
            data-tone={silence.active ? 'warn' : ''}
            href={link('/alerts?tab=silences')}
            title={silence.why || selectionText(silence)}
          >
            {text}
          </a>
        )}
      </For>
      <Show when={noteOf(answer(), 'the silences')}>
        {(note) => (
          <span class="pill" title={note()}>
            silences unknown
          </span>
        )}
      </Show>
      <Show when={may('operator')}>
        <SilenceButton own={own()} label="Silence" onSilence={() => setOpen(true)} />
      </Show>
      <Show when={isOpen()}>
        <SilenceDialog hosts={props.hostId} onClose={() => setOpen(false)} />
      </Show>
    </>
  );
}
