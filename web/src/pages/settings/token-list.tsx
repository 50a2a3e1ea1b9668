// The logins of people, or the other tokens.
import { createSignal, For, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { ChangeButton } from '../../answers/change-button.tsx';
import { confirmDeletion, unlessGone } from '../../answers/change.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { type Json, request } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { labelsText } from '../../parts/form-dialog.tsx';
import { browserNow } from '../../parts/now.ts';
import { ownToken } from '../../store/session.ts';
import { createLongList } from '../alerts/long-list.tsx';
import { type Created, type Kind, TokenDialog, TITLES } from './token-dialog.tsx';

type Token = Json<'Token'>;

const POLL_MS = 5_000;
const SHOWN = 50;
const TIME = new Intl.DateTimeFormat('sv', { dateStyle: 'short', timeStyle: 'short' });

function detailsOf({ id, person, isLink, hosts, labels, runsChecks }: Token): string {
  const origin = person && (person.issuer === 'link' ? 'by a link' : `${person.subject} of ${person.issuer}`);
  return [id, isLink ? 'unused link' : origin, hosts.join(', '), runsChecks && 'runs checks', labelsText(labels)]
    .filter(Boolean)
    .join(' · ');
}

function questionAbout({ id, name, role, hosts, lastUsedMs }: Token, kind: Kind): string {
  const agents = `The agents that use it stop reporting${hosts.length === 0 ? '' : ` for ${hosts.join(', ')}`}.`;
  const effect = role === 'agent' ? agents : 'It stops working at once.';
  const use = lastUsedMs === undefined ? '' : ` It was last used at ${TIME.format(lastUsedMs)}.`;
  return `Revoke the ${kind} “${name || id}”? ${id === ownToken()?.id ? 'You are using it, and will be logged out.' : effect + use}`;
}

function Row(props: { token: Token; kind: Kind; onRevoked: () => void }) {
  const { token } = props;
  return (
    <li>
      <div class="wide">
        {token.name || 'No name'} <span class="pill">{token.role}</span>{' '}
        <Show when={token.id === ownToken()?.id}>
          <span class="pill" data-tone="ok">
            you
          </span>
        </Show>
        <p class="muted small">{detailsOf(token)}</p>
      </div>
      <div>
        <p class="muted small">Last used</p>
        {token.lastUsedMs === undefined ? 'not recorded' : TIME.format(token.lastUsedMs)}
      </div>
      <div>
        <Show when={(token.expiresMs ?? Infinity) > browserNow()} fallback={<p class="expired small">Expired</p>}>
          <p class="muted small">Expires</p>
        </Show>
        {token.expiresMs === undefined ? 'never' : TIME.format(token.expiresMs)}
      </div>
      <ChangeButton
        aria-label={`Revoke ${token.name || token.id}`}
        confirm={() => confirmDeletion(questionAbout(token, props.kind))}
        send={() => request('DELETE /api/v1/tokens/{id}', { params: { id: token.id } }).catch(unlessGone)}
        onDone={props.onRevoked}
      >
        Revoke
      </ChangeButton>
    </li>
  );
}

export function TokenList({ kind }: { kind: Kind }) {
  const answer = createRouteAnswer('GET /api/v1/tokens', { everyMs: POLL_MS, rowKey: 'id' });
  const [isAdding, setAdding] = createSignal(false);
  const [created, setCreated] = createSignal<Created | null>(null);
  const all = () => lastValue(answer())?.tokens.filter(({ person }) => kind === (person ? 'login' : 'token')) ?? [];
  const list = createLongList(
    () => all().sort((a, b) => b.createdMs - a.createdMs),
    (token) => `${token.name} ${token.role} ${detailsOf(token)}`,
    SHOWN,
  );

  return (
    <>
      <Show when={ownToken() === null}>
        <p class="notice">
          This dashboard asks nobody to log in, because it has no certificates. Start it and the brokers with{' '}
          <code>--certs</code>.
        </p>
      </Show>
      <div class="head">
        <list.Search label={`Find a ${kind}`} />
        <Show when={kind === 'token' || ownToken() !== null}>
          <button type="button" class="primary" onClick={() => setAdding(true)}>
            {TITLES[kind]}
          </button>
        </Show>
      </div>
      <Show when={created()}>
        {(made) => (
          <section class="card new-secret" role="status">
            <p>{made().advice}</p>
            <CopyCommand text={made().secret} />
          </section>
        )}
      </Show>
      <Answered
        answer={answer()}
        what={`the ${kind}s`}
        isNone={() => all().length === 0}
        none={<p class="card empty muted">There are no {kind}s.</p>}
      >
        {() => (
          <>
            <ul class="card settings-list">
              <For each={list.shown()} fallback={<li class="muted">No {kind} matches.</li>}>
                {(token) => (
                  <Row token={token} kind={kind} onRevoked={() => created()?.id === token.id && setCreated(null)} />
                )}
              </For>
            </ul>
            <list.More />
            <p class="muted small">The last use may be a quarter of an hour later than shown.</p>
          </>
        )}
      </Answered>
      <Show when={isAdding()}>
        <TokenDialog kind={kind} onCreated={setCreated} onClose={() => setAdding(false)} />
      </Show>
    </>
  );
}
