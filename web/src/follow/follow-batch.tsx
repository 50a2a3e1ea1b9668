// Lets the user choose a host, and draws the way of its next batch as a sequence diagram.
import { createMemo, createSignal, For, Index, onCleanup, Show } from 'solid-js';
import { FOLLOW_MARK } from '../../../src/core/data/cluster/follow-mark.ts';
import { type Answer, lastValue } from '../answers/answer.ts';
import { client, messageOf, request } from '../parts/api.ts';
import { timeOfDay } from '../parts/format.ts';
import { Problem } from '../parts/problem.tsx';
import { type Host, hasAgent, hostName } from '../store/host.ts';
import { followBatch } from './follow.ts';
import type { Line, Seen, Sequence } from './sequence.ts';
import './follow.css';

export function FollowBatch(props: { hosts: Answer<{ readonly hosts: readonly Host[] }> }) {
  const hosts = createMemo(() => lastValue(props.hosts)?.hosts.filter(hasAgent) ?? []);
  const [chosen, setChosen] = createSignal<string>();
  const host = createMemo(
    () => chosen() ?? (hosts().find(({ state }) => state === 'online') ?? hosts()[0])?.hostId ?? '',
  );
  /** Brokers leave the hosts of a shard out of the list while it is down. */
  const ids = () => [...new Set([...hosts().map(({ hostId }) => hostId), host()])];
  const isFresh = () => props.hosts.state === 'fresh';
  const state = () =>
    !isFresh() ? 'in an unknown state' : (hosts().find(({ hostId }) => hostId === host())?.state ?? 'not listed');
  const [running, setRunning] = createSignal<{ unsubscribe(): void }>();
  const [sequence, setSequence] = createSignal<Sequence | null>(null);
  const [problem, setProblem] = createSignal('');
  onCleanup(() => running()?.unsubscribe());

  async function follow(id: string): Promise<void> {
    const mark = FOLLOW_MARK + Math.random().toString(36).slice(2);
    const arrivals: Seen[] = [];
    // With a backfill, the row also arrives if the subscription opens late.
    const subscription = client
      .subscribe({ hosts: [id], metrics: ['*', mark], backfillMs: 2_000, warnings: false })
      .subscribe({
        next: ({ rows }) =>
          arrivals.push({
            step: 'arrived',
            process: '',
            at: Date.now(),
            rows: rows.flatMap((each) => each.timestamps),
          }),
        error: (error) => setProblem(messageOf(error)),
      });
    setRunning(subscription);
    subscription.add(() => setRunning());
    setChosen(id);
    setSequence(null);
    setProblem('');
    const ask = () => request('GET /api/v1/batch-steps', { query: { host: id } });
    const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
    try {
      for await (const next of followBatch({ mark, arrivals, ask, sleep, monotonic: () => performance.now() })) {
        if (subscription.closed) return;
        setSequence(next);
      }
    } catch (error) {
      if (!subscription.closed) setProblem(messageOf(error));
    }
    subscription.unsubscribe();
  }

  function choose(id: string): void {
    running()?.unsubscribe();
    setSequence(null);
    setChosen(id);
  }

  return (
    <div class="follow-batch">
      <div class="follow-controls">
        <select aria-label="Host to follow" onChange={(event) => choose(event.currentTarget.value)}>
          <For each={ids()}>
            {(id) => (
              <option value={id} selected={id === host()}>
                {hostName(id) || (isFresh() ? 'No hosts' : '–')}
              </option>
            )}
          </For>
        </select>
        <button
          type="button"
          disabled={host() === ''}
          onClick={() => (running() ? running()?.unsubscribe() : void follow(host()))}
        >
          {running() ? 'Stop following' : 'Follow one batch'}
        </button>
        <span class="muted" role="status">
          {running() &&
            (sequence() ? 'Waiting for the other steps…' : `The host is ${state()}. Waiting for its next batch…`)}
        </span>
      </div>
      <Problem text={problem()} />
      <Show when={sequence()}>{(shown) => <Diagram {...shown()} />}</Show>
    </div>
  );
}

function Diagram(props: Sequence) {
  const to = ({ lane }: Line): number => props.lanes.indexOf(lane);
  const from = (line: Line): number =>
    props.lanes.includes(line.from ?? '') ? props.lanes.indexOf(line.from ?? '') : to(line);
  const timeOf = ({ ms }: Line): string => (ms === null ? 'not seen' : `${ms < 0 ? '−' : '+'}${Math.abs(ms)} ms`);
  return (
    <>
      <p class="muted small">
        The row of {timeOfDay(props.row)}
        {props.entry
          ? ` is entry ${props.entry.index} of term ${props.entry.term}. `
          : ' was not seen in a committed entry. '}
        {props.clocksDiffer
          ? 'The clocks differ: a step is earlier than its cause. Compare only the times of one machine.'
          : 'Each time is from the clock of its own machine, and clocks may differ.'}
      </p>
      <ol style={{ '--lanes': props.lanes.length }} aria-label="Steps of the batch">
        <li aria-hidden="true">
          <div class="follow-heads">
            <For each={props.lanes}>
              {(lane) => (
                <b title={lane} data-leads={lane === props.leader}>
                  {lane}
                </b>
              )}
            </For>
          </div>
        </li>
        <Index each={props.lines}>
          {(line) => (
            <li data-seen={line().ms !== null}>
              <span class="number">{timeOf(line())}</span>
              <span>
                {line().text}
                {line().why && ` (${line().why})`}
              </span>
              <div class="follow-lanes" style={{ '--from': from(line()), '--to': to(line()) }}>
                {to(line()) >= 0 && <i data-way={Math.sign(to(line()) - from(line()))} />}
              </div>
            </li>
          )}
        </Index>
      </ol>
    </>
  );
}
