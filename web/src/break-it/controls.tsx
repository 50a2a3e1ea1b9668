// The buttons and the list of events, for a simulated cluster (the lab) or a real one (the map).
import { createSignal, For, Index, type JSX, Show } from 'solid-js';
import './break-it.css';
import { endings, type Fault, leaderOf, type Member, type StoryEvent, type Wish } from './story.ts';

export interface Breakable {
  readonly members: () => readonly Member[];
  readonly events: () => readonly StoryEvent[];
  /** The faults that this user can cause. */
  readonly offered: () => readonly Fault[];
  /** The parts besides the members that can be broken. */
  readonly others?: () => readonly { readonly id: string; readonly name: string; readonly faults: readonly Fault[] }[];
  /** True while an act is under way. The buttons ignore clicks until then. */
  readonly isBusy?: () => boolean;
  /** False if events may be missing. */
  readonly isKnown?: () => boolean;
  act(...wishes: Wish[]): void;
  /** Returns the text of a scenario file with the acts so far. */
  save(): string;
}

export const WORDS = {
  crash: { begin: 'Crash', end: 'Start', state: 'crashed' },
  pause: { begin: 'Freeze', end: 'Thaw', state: 'frozen' },
  cut: { begin: 'Cut off', end: 'Reconnect', state: 'cut off' },
  slow: { begin: 'Slow disk', end: 'Fast disk', state: 'slow disk' },
  memory: { begin: 'Take memory', end: 'Give it back', state: 'low memory' },
  flood: { begin: 'Flood the brokers', end: 'End the flood', state: 'flood' },
  stop: { begin: 'Stop', end: 'Start', state: 'stopped' },
} as const;

/** A suggestion is done when its `proof` has happened: an outcome after an act. */
const SUGGESTIONS = [
  { fault: 'crash', title: 'Crash the leader', text: 'The others elect a new one.', proof: 'elected crash' },
  {
    fault: 'pause',
    title: 'Freeze the leader, then heal it',
    text: 'It wakes up believing that it still leads.',
    proof: 'deposed resume',
  },
  {
    fault: 'cut',
    title: 'Cut the leader off',
    text: 'For a moment, two believe that they lead.',
    proof: 'elected cut',
  },
  {
    fault: 'crash',
    title: 'Crash a majority, then heal it',
    text: 'The rest can’t decide anything. Nothing is lost.',
    proof: 'elected start',
    hitsMajority: true,
  },
] as const;

/** The attributes of a button that acts. Unlike `disabled`, they leave the focus where it is. */
export const busy = ({ isBusy }: Breakable) => ({ 'aria-busy': isBusy?.(), 'aria-disabled': isBusy?.() });

export function hit(cluster: Breakable, fault: Fault, hitsMajority = false): void {
  const leader = leaderOf(cluster.members());
  if (leader === undefined) return;
  const others = cluster.members().filter(({ id, role }) => id !== leader.id && role !== 'learner');
  const more = others.slice(0, hitsMajority ? Math.ceil(others.length / 2) : 0);
  cluster.act(...[leader, ...more].map(({ id }) => ({ kind: fault, id })));
}

export function Headline(props: { cluster: Breakable; title: string; text: string }) {
  const { cluster } = props;
  const broken = () =>
    [...cluster.members().map((one) => ({ ...one, name: one.id })), ...(cluster.others?.() ?? [])].filter(
      ({ faults }) => faults.length > 0,
    );
  const label = () =>
    broken().length === 0 ? 'Crash the leader' : `Heal ${broken().length > 1 ? 'them all' : broken()[0]?.name}`;
  function press(): void {
    if (broken().length === 0) return hit(cluster, 'crash');
    cluster.act(...broken().flatMap(({ id, faults }) => faults.map((fault) => ({ kind: endings[fault], id }))));
  }
  return (
    <header>
      <h1>{props.title}</h1>
      <p aria-live="polite">{props.text}</p>
      <Show when={cluster.offered().length > 0}>
        <div class="offers">
          <button
            type="button"
            class="primary"
            disabled={broken().length === 0 && !leaderOf(cluster.members())}
            {...busy(cluster)}
            onClick={press}
          >
            {label()}
          </button>
        </div>
      </Show>
    </header>
  );
}

export function FaultButtons(props: { cluster: Breakable; member: Member }) {
  const has = (fault: Fault) => props.member.faults.includes(fault);
  const label = (fault: Fault) => WORDS[fault][has(fault) ? 'end' : 'begin'];
  return (
    <div class="do">
      <For each={props.cluster.offered()}>
        {(fault) => (
          <button
            type="button"
            aria-label={`${label(fault)} ${props.member.id}`}
            disabled={fault !== 'crash' && has('crash')}
            {...busy(props.cluster)}
            onClick={() => props.cluster.act({ kind: has(fault) ? endings[fault] : fault, id: props.member.id })}
          >
            {label(fault)}
          </button>
        )}
      </For>
    </div>
  );
}

/** @param props.children further buttons. */
export function Story(props: {
  cluster: Breakable;
  file: string;
  timeOf: (event: StoryEvent) => string;
  children?: JSX.Element;
}) {
  const { cluster } = props;
  const [isSaved, setSaved] = createSignal(false);
  const suggestions = () => SUGGESTIONS.filter(({ fault }) => cluster.offered().includes(fault));
  const isDone = (proof: string) =>
    cluster.events().some(({ outcome, after }) => `${outcome} ${after?.kind}` === proof);
  const isWhole = () => leaderOf(cluster.members()) !== undefined && cluster.members().every(({ isWell }) => isWell);

  function save(): void {
    const href = URL.createObjectURL(new Blob([cluster.save()], { type: 'application/yaml' }));
    Object.assign(document.createElement('a'), { href, download: props.file }).click();
    URL.revokeObjectURL(href);
    setSaved(true);
  }

  return (
    <section class="card story">
      <h2>What happened</h2>
      <ol tabindex="0">
        <Index
          each={cluster.events()}
          fallback={
            <li class="muted nothing">
              {cluster.isKnown?.() === false ? 'Not known.' : 'Nothing yet. This list will have the real times.'}
            </li>
          }
        >
          {(event) => (
            <li data-major={event().isAct}>
              <time>{props.timeOf(event())}</time>
              <span>{event().text}</span>
            </li>
          )}
        </Index>
      </ol>
      <footer>
        {props.children}
        <Show when={cluster.offered().length > 0}>
          <button type="button" onClick={save}>
            Save as a scenario
          </button>
        </Show>
        <Show when={isSaved()}>
          <p class="muted small" role="status">
            Run it: <code>npx vedette scenario run {props.file}</code>
          </p>
        </Show>
      </footer>
      <Show when={suggestions().length > 0 && cluster.members().length > 2}>
        <div class="try">
          <h2>Try this</h2>
          <For each={suggestions()}>
            {(one) => (
              <button
                type="button"
                data-done={isDone(one.proof)}
                disabled={!isWhole()}
                {...busy(cluster)}
                onClick={() => hit(cluster, one.fault, 'hitsMajority' in one)}
              >
                <i aria-hidden="true" />
                <span>
                  <b>{one.title}</b>
                  <br />
                  {one.text}
                  <span class="unseen">{isDone(one.proof) ? 'Done.' : ''}</span>
                </span>
              </button>
            )}
          </For>
        </div>
      </Show>
    </section>
  );
}
