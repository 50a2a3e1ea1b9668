// The button that acknowledges one alert or many. It stays after it was pressed, so that the focus does: for one alert, it then writes a note.
import { createMemo, createSignal, Show } from 'solid-js';
import { createChange } from '../../answers/change.ts';
import { problemOf } from '../../answers/words.ts';
import { request } from '../../parts/api.ts';
import { Field, FormDialog } from '../../parts/form-dialog.tsx';
import type { Alert } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';
import './alert-parts.css';

/** A browser has six connections to a server, and the page needs some for itself. */
const AT_ONCE = 4;
/** Fewer alerts get a request each, and so a line each in the audit log. */
const BATCH = 100;

/** Returns a problem for each alert that was not acknowledged. */
async function acknowledgeAll(ids: readonly string[], onProgress: (left: number) => void): Promise<string[]> {
  const problems: string[] = [];
  const send = ([id = '', ...also]: readonly string[]): Promise<string[]> =>
    request('POST /api/v1/alerts/acknowledge', { body: { id, ...(also.length > 0 && { also }) } }).then(
      () => [],
      (error) => [problemOf(error)],
    );
  for (const left = [...ids]; left.length > 0; ) {
    onProgress(left.length);
    // A batch fails if its first alert has ended.
    if (ids.length > BATCH && (await send(left.slice(0, BATCH))).length === 0) left.splice(0, BATCH);
    else problems.push(...(await Promise.all(left.splice(0, AT_ONCE).map((id) => send([id])))).flat());
  }
  return problems;
}

function NoteDialog(props: { alert: Alert; onClose: () => void }) {
  const [note, setNote] = createSignal(props.alert.acknowledged?.note ?? '');
  async function save(): Promise<[]> {
    await request('POST /api/v1/alerts/acknowledge', { body: { id: props.alert.id, note: note() } });
    return [];
  }
  return (
    <FormDialog title="A note for the others" action="Save note" save={save} onClose={props.onClose}>
      <Field label="Note" hint="What you are doing about it" value={note()} onInput={setNote} />
    </FormDialog>
  );
}

/** @param props.all marks the button for a whole list, which asks first. */
export function Acknowledge(props: { alerts: readonly Alert[]; all?: boolean }) {
  const waiting = createMemo(() =>
    props.alerts.filter(({ firedMs, acknowledged, state }) => firedMs > 0 && !acknowledged && state !== 'ended'),
  );
  const [left, setLeft] = createSignal(0);
  const [wasPressed, setPressed] = createSignal(false);
  const [isWriting, setWriting] = createSignal(false);
  const taken = () => {
    const [only, other] = props.alerts;
    return !props.all && other === undefined && only?.acknowledged && only.state !== 'ended' ? only : undefined;
  };
  const acknowledging = createChange(async (ids: readonly string[]) => {
    const [problem, ...others] = await acknowledgeAll(ids, setLeft).finally(() => setLeft(0));
    if (problem === undefined) return;
    throw new Error(ids.length === 1 ? problem : `${others.length + 1} of ${ids.length} alerts are left. ${problem}`);
  });
  const isIdle = () => taken() === undefined && (acknowledging.isUnderWay() || waiting().length === 0);
  async function press(): Promise<void> {
    if (isIdle()) return;
    if (taken()) return void setWriting(true);
    const ids = waiting().map(({ id }) => id);
    if (props.all && !confirm(`Acknowledge ${ids.length} alerts?`)) return;
    setPressed(true);
    await acknowledging.run(ids);
    // A notice at the top of the page may be off the screen, and the user would rely on the acknowledgement.
    if (acknowledging.problem() !== null) alert(`Not acknowledged. ${acknowledging.problem()}`);
  }
  function label(): string {
    if (left() > 1) return `${left()} left …`;
    if (taken()) return taken()?.acknowledged?.note === undefined ? 'Add a note' : 'Edit note';
    if (waiting().length === 0) return 'Acknowledged';
    return props.alerts.length === 1 ? 'Acknowledge' : `Acknowledge ${props.all ? 'all ' : ''}${waiting().length}`;
  }
  return (
    <Show when={may('operator') && (waiting().length > (props.all ? 1 : 0) || taken() !== undefined || wasPressed())}>
      <button
        type="button"
        class="acknowledge"
        data-done={waiting().length === 0}
        title={waiting().length > 0 ? 'Stops escalations and reminders until the alert ends' : undefined}
        aria-disabled={isIdle()}
        aria-busy={acknowledging.isUnderWay()}
        onClick={() => void press()}
      >
        {label()}
      </button>
      <Show when={isWriting() && taken()}>
        {(alert) => <NoteDialog alert={alert()} onClose={() => setWriting(false)} />}
      </Show>
    </Show>
  );
}
