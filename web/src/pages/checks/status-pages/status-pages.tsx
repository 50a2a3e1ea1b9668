// The list of public status pages with their notes, below the checks.
import { createSignal, For, Index, Show } from 'solid-js';
import { link } from '../../../frame/address.ts';
import { type Json, messageOf, request } from '../../../parts/api.ts';
import { DeleteButton } from '../../../parts/delete-button.tsx';
import { dayAndTime } from '../../../parts/format.ts';
import { createLoader } from '../../../parts/loader.ts';
import { poll } from '../../../parts/poll.ts';
import { Problem } from '../../../parts/problem.tsx';
import { may } from '../../../store/session.ts';
import { now } from '../check-row.tsx';
import type { Check } from '../checks-data.ts';
import { NoteDialog, PageDialog, type PageDraft } from './dialogs.tsx';
import './status-pages.css';

type Follow = (change: Promise<unknown>) => Promise<void>;

function NoteLine(props: { name: string; note: Json<'StatusNote'>; follow: Follow }) {
  const call = () => ({ params: { name: props.name, id: props.note.id } });
  const isCurrent = () => props.note.startMs <= now() && (props.note.endMs ?? Number.POSITIVE_INFINITY) > now();
  return (
    <div class="status-line">
      <p>
        <span class="muted small">
          {props.note.kind} from {dayAndTime(props.note.startMs)}
          {props.note.endMs === null ? '' : ` to ${dayAndTime(props.note.endMs)}`}
        </span>
        <br />
        {props.note.text}
      </p>
      <Show when={may('operator') && isCurrent()}>
        <button
          type="button"
          onClick={() => void props.follow(request('POST /api/v1/status-pages/{name}/notes/{id}/end', call()))}
        >
          End
        </button>
      </Show>
      <DeleteButton
        label="Delete the note"
        needs="operator"
        question="Delete this note?"
        onDelete={() => props.follow(request('DELETE /api/v1/status-pages/{name}/notes/{id}', call()))}
      />
    </div>
  );
}

export function StatusPages(props: { checks: readonly Check[] }) {
  const [pages, setPages] = createSignal<readonly Json<'StatusPage'>[]>([]);
  const [draft, setDraft] = createSignal<PageDraft | null>(null);
  const [noted, setNoted] = createSignal<string | null>(null);
  const [problem, setProblem] = createSignal('');
  const { load, error } = createLoader(
    () => request('GET /api/v1/status-pages'),
    (list) => setPages(list['status-pages']),
  );
  poll(() => 10_000, load);
  const follow: Follow = (change) =>
    change
      .then(() => '', messageOf)
      .then(setProblem)
      .then(load);
  function close(): void {
    setDraft(null);
    setNoted(null);
    void load();
  }
  return (
    <Show when={pages().length > 0 || (may('admin') && props.checks.length > 0)}>
      <div class="status-pages">
        <div class="status-line">
          <h2>Public status pages</h2>
          <Show when={may('admin')}>
            <button type="button" onClick={() => setDraft({ name: '', title: '', checks: {}, version: 0 })}>
              New status page
            </button>
          </Show>
        </div>
        <Problem text={problem()} />
        <Index
          each={pages()}
          fallback={
            <p class="muted">
              {error() === null
                ? 'A status page shows some checks to everybody, without a login.'
                : `They cannot be read: ${messageOf(error())}.`}
            </p>
          }
        >
          {(page) => (
            <div class="card">
              <div class="status-line">
                <p>
                  <b>{page().title}</b>{' '}
                  <a href={link(`/status/${page().name}`)} target="_blank">
                    /status/{page().name}
                  </a>
                  <br />
                  <span class="muted small">{Object.keys(page().checks).join(', ')}</span>
                </p>
                <Show when={may('operator')}>
                  <button type="button" onClick={() => setNoted(page().name)}>
                    Add note
                  </button>
                </Show>
                <Show when={may('admin')}>
                  <button type="button" onClick={() => setDraft(page())}>
                    Edit page
                  </button>
                </Show>
                <DeleteButton
                  label="Delete the status page"
                  question={`Delete the status page ${page().name} and its notes?`}
                  onDelete={() =>
                    follow(request('DELETE /api/v1/status-pages/{name}', { params: { name: page().name } }))
                  }
                />
              </div>
              <For each={page().warnings}>{(text) => <p class="notice">{text}</p>}</For>
              <Index each={page().notes.toSorted((a, b) => b.startMs - a.startMs)}>
                {(note) => <NoteLine name={page().name} note={note()} follow={follow} />}
              </Index>
            </div>
          )}
        </Index>
      </div>
      <Show when={draft()} keyed>
        {(start) => (
          <PageDialog start={start} checks={props.checks} taken={pages().map(({ name }) => name)} onClose={close} />
        )}
      </Show>
      <Show when={noted()} keyed>
        {(name) => <NoteDialog name={name} onClose={close} />}
      </Show>
    </Show>
  );
}
