// The list of public status pages with their notes, below the checks.
import { createSignal, For, Index, Show } from 'solid-js';
import { lastValue } from '../../../answers/answer.ts';
import { Answered } from '../../../answers/answered.tsx';
import { ChangeButton } from '../../../answers/change-button.tsx';
import { link } from '../../../frame/address.ts';
import { type Json, request } from '../../../parts/api.ts';
import { DeleteButton } from '../../../parts/delete-button.tsx';
import { dayAndTime } from '../../../parts/format.ts';
import { may } from '../../../store/session.ts';
import { now } from '../check-row.tsx';
import type { ChecksData } from '../checks-data.ts';
import { NoteDialog, PageDialog, type PageDraft } from './dialogs.tsx';
import './status-pages.css';

function NoteLine(props: { name: string; note: Json<'StatusNote'> }) {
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
        <ChangeButton send={() => request('POST /api/v1/status-pages/{name}/notes/{id}/end', call())}>End</ChangeButton>
      </Show>
      <DeleteButton
        label="Delete the note"
        needs="operator"
        question="Delete this note?"
        onDelete={() => request('DELETE /api/v1/status-pages/{name}/notes/{id}', call())}
      />
    </div>
  );
}

export function StatusPages(props: { data: ChecksData }) {
  const pages = () => lastValue(props.data.pages())?.['status-pages'] ?? [];
  const [draft, setDraft] = createSignal<PageDraft | null>(null);
  const [noted, setNoted] = createSignal<string | null>(null);
  function close(): void {
    setDraft(null);
    setNoted(null);
  }
  return (
    <Show when={pages().length > 0 || (may('admin') && props.data.checks().length > 0)}>
      <div class="status-pages">
        <div class="status-line">
          <h2>Public status pages</h2>
          <Show when={may('admin')}>
            <button type="button" onClick={() => setDraft({ name: '', title: '', checks: {}, version: 0 })}>
              New status page
            </button>
          </Show>
        </div>
        <Answered
          answer={props.data.pages()}
          what="the status pages"
          isNone={() => pages().length === 0}
          none={<p class="muted">A status page shows some checks to everybody, without a login.</p>}
        >
          {() => (
            <Index each={pages()}>
              {(page) => (
                <div class="card">
                  <div class="status-line">
                    <p>
                      <b>{page().title}</b>{' '}
                      <a href={link(`/status/${page().name}`)} target="_blank">
                        /status/{page().name}
                      </a>
                      <br />
                      <span class="muted small">{Object.keys(page().checks).join(', ') || 'It shows no check.'}</span>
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
                      question={`Delete the status page ${page().name} and its notes? Links to /status/${page().name} and to its badge stop working.`}
                      onDelete={() => request('DELETE /api/v1/status-pages/{name}', { params: { name: page().name } })}
                    />
                  </div>
                  <For each={page().warnings}>{(text) => <p class="notice">{text}</p>}</For>
                  <Index each={page().notes.toSorted((a, b) => b.startMs - a.startMs)}>
                    {(note) => <NoteLine name={page().name} note={note()} />}
                  </Index>
                </div>
              )}
            </Index>
          )}
        </Answered>
      </div>
      <Show when={draft()} keyed>
        {(start) => <PageDialog start={start} checks={props.data.checks()} onClose={close} />}
      </Show>
      <Show when={noted()} keyed>
        {(name) => <NoteDialog name={name} onClose={close} />}
      </Show>
    </Show>
  );
}
