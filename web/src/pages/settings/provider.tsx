// The tab for single sign-on: the provider of OpenID Connect, and the login by a proxy's headers.
import { createSignal, For, type JSX, Show } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { ChangeButton } from '../../answers/change-button.tsx';
import { confirmDeletion, unlessGone } from '../../answers/change.ts';
import { createAnswer } from '../../answers/read.ts';
import { dashboardUrl } from '../../frame/base-path.ts';
import { type Json, request } from '../../parts/api.ts';
import { Problem } from '../../parts/problem.tsx';
import { ProviderDialog, ProxyDialog } from './provider-dialogs.tsx';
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

const EVERY_MS = 15_000;
const QUESTION = 'Turn it off? Everybody who has logged in this way is logged out. Tokens keep working.';

function Way<Settings extends Json<'Provider' | 'ProxyLogin'>>(props: {
  title: string;
  read: () => Promise<Settings>;
  remove: () => Promise<unknown>;
  facts: (settings: Settings) => Record<string, string>;
  dialog: (props: { before: Settings | null; onClose: () => void }) => JSX.Element;
  children: JSX.Element;
}) {
  const [isEditing, setEditing] = createSignal(false);
  const answer = createAnswer({
    name: props.title,
    ask: async () => (await props.read().catch(unlessGone)) ?? null,
    everyMs: EVERY_MS,
  });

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
      <Answered answer={answer()} what="its settings">
        {(settings) => (
          <>
            <Problem text={settings()?.warnings?.join('. ')} />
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
            <div>
              <button type="button" onClick={() => setEditing(true)}>
                {settings() === null ? 'Set up' : 'Edit'}
              </button>{' '}
              <Show when={settings()}>
                <ChangeButton confirm={() => confirmDeletion(QUESTION)} send={() => props.remove().catch(unlessGone)}>
                  Turn off
                </ChangeButton>
              </Show>
            </div>
            <Show when={isEditing()}>
              <props.dialog before={settings()} onClose={() => setEditing(false)} />
            </Show>
          </>
        )}
      </Answered>
    </section>
  );
}
