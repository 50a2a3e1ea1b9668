// The logins of people, or the other tokens.
import { createSignal, For, Show } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import { type Json, messageOf, request } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { labelsText } from '../../parts/form-dialog.tsx';
import { createLoader } from '../../parts/loader.ts';
import { browserNow } from '../../parts/now.ts';
import { poll } from '../../parts/poll.ts';
import { ownToken } from '../../store/session.ts';
import { createLongList } from '../alerts/long-list.tsx';
import { type Created, type Kind, TokenDialog, TITLES } from './token-dialog.tsx';
import { Problem } from '../../parts/problem.tsx';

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

function Row(props: { token: Token; onRevoke: () => void }) {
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
      <button type="button" aria-label={`Revoke ${token.name || token.id}`} onClick={() => props.onRevoke()}>
        Revoke
      </button>
    </li>
  );
}

export function TokenList({ kind }: { kind: Kind }) {
  const [answer, setAnswer] = createStore<Json<'TokenList'>>({ tokens: [], complete: true });
  const [isAdding, setAdding] = createSignal(false);
  const [created, setCreated] = createSignal<Created | null>(null);
  const [failure, setFailure] = createSignal<unknown>(null);
  const loader = createLoader(
    () => request('GET /api/v1/tokens'),
    (loaded) => setAnswer(reconcile(loaded)),
  );
  poll(() => POLL_MS, loader.load);
  const list = createLongList(
    () =>
      answer.tokens
        .filter(({ person }) => kind === (person ? 'login' : 'token'))
        .sort((a, b) => b.createdMs - a.createdMs),
    (token) => `${token.name} ${token.role} ${detailsOf(token)}`,
    SHOWN,
  );

  const problem = () => failure() ?? loader.error() ?? answer.incompleteReason;

  async function revoke({ id, name }: Token): Promise<void> {
    const effect = id === ownToken()?.id ? 'You are using it, and will be logged out.' : 'It stops working at once.';
    if (!confirm(`Revoke the ${kind} “${name || id}”? ${effect}`)) return;
    setFailure(null);
    await request('DELETE /api/v1/tokens/{id}', { params: { id } }).catch(setFailure);
    if (created()?.id === id) setCreated(null);
    await loader.load();
  }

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
      <Problem text={problem() ? messageOf(problem()) : null} />
      <Show when={created()}>
        {(made) => (
          <section class="card new-secret" role="status">
            <p>{made().advice}</p>
            <CopyCommand text={made().secret} />
          </section>
        )}
      </Show>
      <Show when={loader.loadedMs()}>
        <ul class="card settings-list">
          <For
            each={list.shown()}
            fallback={<li class="muted">{list.search() ? `No ${kind} matches.` : `There are no ${kind}s.`}</li>}
          >
            {(token) => <Row token={token} onRevoke={() => void revoke(token)} />}
          </For>
        </ul>
        <list.More />
        <p class="muted small">The last use may be a quarter of an hour later than shown.</p>
      </Show>
      <Show when={isAdding()}>
        <TokenDialog
          kind={kind}
          onCreated={setCreated}
          onClose={() => {
            setAdding(false);
            void loader.load();
          }}
        />
      </Show>
    </>
  );
}
