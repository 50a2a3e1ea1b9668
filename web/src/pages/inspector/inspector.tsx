// The inspector, for any source (source.ts). All machines are on the left, with the chart of the chosen one beside them.
import { createMemo, For, type JSX, Show } from 'solid-js';
import { inOrder } from '../../parts/format.ts';
import { Notice } from '../../parts/problem.tsx';
import './inspector.css';
import { query, setQuery } from '../../frame/address.ts';
import { useKeys } from '../../frame/keyboard.ts';
import { Context, RecentTransitions, clockText } from './details.tsx';
import { createInstant } from './instant.ts';
import { createLiveSource } from './live-source.ts';
import { MachineCard, Successor } from './machine-card.tsx';
import { MachineTree } from './machine-tree.tsx';
import type { Source } from './source.ts';
import { Timeline } from './timeline.tsx';
import { isControl, processOf, stateAt, type Track, UNKNOWN } from './track.ts';

const byId = (a: Track, b: Track): number => inOrder(a.id, b.id);

const interest = ({ state }: Track): number =>
  state.startsWith('leader') ? 3 : /candidate/i.test(state) ? 2 : state === '' || state === UNKNOWN ? 0 : 1;

/**
 * The machine to show until the user chooses one: a member of the control group, at first its leader. It changes only if that one no longer
 * answers, or if it follows while another one stands for election and none leads. Without a control group, it is the first machine.
 */
function mostInteresting(tracks: ReadonlyMap<string, Track>, before: string | null): string | null {
  const control = [...tracks.values()].filter(isControl);
  const shown = control.find(({ id }) => id === before);
  const best = control.toSorted((a, b) => interest(b) - interest(a))[0];
  if (shown === undefined || best === undefined) return (best ?? [...tracks.values()][0])?.id ?? null;
  const isOvertaken = interest(shown) === 0 || (interest(shown) === 1 && interest(best) === 2);
  return (isOvertaken ? best : shown).id;
}

export function Inspector(props: { source: Source }) {
  const tracks = () => props.source.tracks();
  const [instant, setInstant] = createInstant(props.source);
  const first = createMemo((before: string | null) => mostInteresting(tracks(), before), null);
  const chosen = () => query('machine') ?? props.source.failures?.[0]?.machine ?? first();
  const track = createMemo(() => tracks().get(chosen() ?? ''));
  const entries = createMemo(() => {
    const at = instant();
    const all = [...tracks().values()].map((each) => ({
      ...each,
      state: at === null ? each.state : stateAt(each, at),
    }));
    // Ended sessions and subscriptions leave the list, unless they ended with their process.
    const alive = new Set(all.filter(({ state }) => state !== '').map(({ id }) => processOf(id)));
    return all.filter(({ id, state }) => state !== '' || !alive.has(processOf(id))).sort(byId);
  });
  /** The rows of the timeline: the members of the control group, and the chosen machine. They do not depend on the instant. */
  const rows = createMemo(() => {
    const members = [...tracks().values()].filter(isControl).sort(byId);
    return [...new Set([...members.map(({ id }) => id), chosen() ?? ''])].flatMap((id) => tracks().get(id) ?? []);
  });
  const isKnown = () => props.source.answer().state === 'fresh';
  function absence(): string {
    if (props.source.answer().state === 'loading') return 'Loading…';
    if (!isKnown() || (props.source.isLive && props.source.problem() !== null))
      return `${chosen() ?? 'The state'} is unknown`;
    return chosen() === null ? 'No machine yet' : `${chosen()} is not running`;
  }
  useKeys({ Escape: () => props.source.isLive && setInstant(null) });
  return (
    <>
      <header class="head">
        <h1>{props.source.title}</h1>
        <p class="muted">
          {props.source.isLive ? 'Every component is a statechart: watch it live, or pick an instant.' : 'A recording'}
        </p>
      </header>
      <Notice text={props.source.problem()} />
      <For each={props.source.failures}>
        {({ expectation, evidence, at, machine }) => (
          <button
            type="button"
            class="unmet"
            aria-current={instant() === at}
            onClick={() => {
              setInstant(at);
              if (machine !== undefined) setQuery({ machine });
            }}
          >
            <b>✘ {expectation}</b> failed at {clockText(props.source, at)}
            <span>{evidence}</span>
          </button>
        )}
      </For>
      <div class="inspector" data-answer={props.source.answer().state}>
        <MachineTree
          entries={entries()}
          isKnown={isKnown()}
          chosen={chosen()}
          search={query('q') ?? ''}
          onSearch={(q) => setQuery({ q }, 'replace')}
          onChoose={(machine) => setQuery({ machine })}
        />
        <Show
          when={track()}
          fallback={
            <section class="card empty">
              <h2>{absence()}</h2>
              <Successor source={props.source} id={chosen() ?? ''} instant={instant()} />
              <Show when={entries().length > 0}>
                <p class="muted">Choose another one from the list.</p>
              </Show>
            </section>
          }
        >
          {(chosenTrack) => (
            <Machine source={props.source} track={chosenTrack()} instant={instant()} onPick={setInstant}>
              <Timeline
                source={props.source}
                tracks={rows()}
                instant={instant()}
                chosen={chosenTrack().id}
                onChoose={(machine) => setQuery({ machine })}
                onPick={setInstant}
              />
            </Machine>
          )}
        </Show>
      </div>
    </>
  );
}

function Machine(props: {
  source: Source;
  track: Track;
  instant: number | null;
  onPick: (instant: number | null) => void;
  children: JSX.Element;
}) {
  return (
    <div class="machine-view">
      <Show when={!props.source.isLive}>{props.children}</Show>
      <MachineCard source={props.source} track={props.track} instant={props.instant}>
        <Show when={props.instant}>
          {(at) => (
            <span class="instant">
              at {clockText(props.source, at())}{' '}
              <Show when={props.source.isLive}>
                <button type="button" class="primary" onClick={() => props.onPick(null)}>
                  Back to live
                </button>
              </Show>
            </span>
          )}
        </Show>
      </MachineCard>
      <Show when={props.source.isLive}>{props.children}</Show>
      <div class="machine-details">
        <RecentTransitions source={props.source} track={props.track} instant={props.instant} onPick={props.onPick} />
        <Show when={props.source.isLive && props.instant === null && !['', UNKNOWN].includes(props.track.state)}>
          <Context source={props.source} id={props.track.id} />
        </Show>
      </div>
    </div>
  );
}

export function LiveInspector() {
  const source = createLiveSource(() => query('machine'));
  return <Inspector source={source} />;
}
