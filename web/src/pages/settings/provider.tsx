// The tab for single sign-on: the provider of OpenID Connect, and the login by a proxy's headers.
import { createSignal, For, type JSX, Show } from 'solid-js';
import { dashboardUrl } from '../../frame/base-path.ts';
import { ApiError, type Json, messageOf, request } from '../../parts/api.ts';
import { createLoader } from '../../parts/loader.ts';
import { ProviderDialog, ProxyDialog } from './provider-dialogs.tsx';
import { Problem } from '../../parts/problem.tsx';
import './provider.css';

export function Provider() {
  return (
    <>
      <Way
        title="OpenID Connect"
        read={() => request('GET /api/v1/login/provider')}
        remove={() => request('DELETE /api/v1/login/provider')}
        facts={({ issuer, clientId, groupsClaim }) => ({
          Issuer: issuer,
          'Client ID': clientId,
          'Groups claim': groupsClaim,
        })}
        dialog={ProviderDialog}
      >
        People log in at your provider, and their groups decide their role. Allow this redirect URI there:{' '}
        <code>{dashboardUrl}/login/done</code>
      </Way>
      <Way
        title="Login by a proxy"
        read={() => request('GET /api/v1/login/proxy')}
        remove={() => request('DELETE /api/v1/login/proxy')}
        facts={({ maxRole }) => ({ 'Highest role': maxRole })}
        dialog={ProxyDialog}
      >
        A proxy logs people in, and names them in a header. The dashboard also needs the proxy's address in{' '}
        <code>--login-proxy</code>.
      </Way>
    </>
  );
}

function nullIfMissing(error: unknown): null {
  if (error instanceof ApiError && error.code === 'NOT_FOUND') return null;
  throw error;
}

function Way<Settings extends Json<'Provider' | 'ProxyLogin'>>(props: {
  title: string;
  read: () => Promise<Settings>;
  remove: () => Promise<unknown>;
  facts: (settings: Settings) => Record<string, string>;
  dialog: (props: { before: Settings | null; onClose: () => void }) => JSX.Element;
  children: JSX.Element;
}) {
  const [settings, setSettings] = createSignal<Settings | null>(null);
  const [isEditing, setEditing] = createSignal(false);
  const [failure, setFailure] = createSignal<unknown>(null);
  const { load, error, loadedMs } = createLoader(
    () => props.read().catch(nullIfMissing),
    (answer) => setSettings(() => answer),
  );
  void load();

  async function turnOff(): Promise<void> {
    if (!confirm('Turn it off? Everybody who has logged in this way is logged out. Tokens keep working.')) return;
    await props.remove().then(() => setFailure(null), setFailure);
    await load();
  }

  function close(): void {
    setEditing(false);
    void load();
  }

  const problem = () => failure() ?? error() ?? settings()?.incompleteReason ?? settings()?.warnings?.join('. ');

  const rowsOf = (shown: Settings) => [
    ...Object.entries(props.facts(shown)),
    [
      'Roles',
      Object.entries(shown.roles)
        .map((pair) => pair.join(' → '))
        .join('\n'),
    ],
  ];

  return (
    <section class="card sign-on" aria-label={props.title}>
      <h2>{props.title}</h2>
      <p class="muted">{props.children}</p>
      <Problem text={problem() ? messageOf(problem()) : null} />
      <Show when={settings()}>
        {(shown) => (
          <dl>
            <For each={rowsOf(shown())}>
              {([name, value]) => (
                <>
                  <dt class="muted">{name}</dt>
                  <dd>{value}</dd>
                </>
              )}
            </For>
          </dl>
        )}
      </Show>
      <Show when={loadedMs() !== null}>
        <div>
          <button type="button" onClick={() => setEditing(true)}>
            {settings() === null ? 'Set up' : 'Edit'}
          </button>{' '}
          <Show when={settings()}>
            <button type="button" onClick={() => void turnOff()}>
              Turn off
            </button>
          </Show>
        </div>
      </Show>
      <Show when={isEditing()}>
        <props.dialog before={settings()} onClose={close} />
      </Show>
    </section>
  );
}
