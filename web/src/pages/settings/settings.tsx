// The page "Settings": who may log in, and what they have changed.
import { type Component, Show } from 'solid-js';
import { Dynamic } from 'solid-js/web';
import { query, setQuery } from '../../frame/address.ts';
import { Segmented } from '../../parts/segmented.tsx';
import { may, ownToken } from '../../store/session.ts';
import { Audit } from './audit.tsx';
import { Provider } from './provider.tsx';
import './settings.css';
import { TokenList } from './token-list.tsx';

interface Tab {
  readonly id: string;
  readonly label: string;
  readonly needs: 'operator' | 'admin';
  readonly view: Component;
}

const TABS: readonly Tab[] = [
  { id: 'logins', label: 'Logins', needs: 'admin', view: () => <TokenList kind="login" /> },
  { id: 'tokens', label: 'Tokens', needs: 'admin', view: () => <TokenList kind="token" /> },
  { id: 'provider', label: 'Single sign-on', needs: 'admin', view: Provider },
  { id: 'audit', label: 'Audit log', needs: 'operator', view: Audit },
];

export function Settings() {
  const tabs = () => TABS.filter(({ needs }) => may(needs));
  const chosen = () => tabs().find(({ id }) => id === query('tab')) ?? tabs()[0];
  return (
    <>
      <div class="head">
        <h1>Settings</h1>
        <Segmented
          label="Settings"
          choices={tabs().map(({ id, label }) => [id, label])}
          chosen={chosen()?.id ?? null}
          onChoose={(tab) => setQuery({ tab })}
        />
      </div>
      <Show when={ownToken() !== null && !may('operator')}>
        <p class="card empty muted">This page is for admins and operators.</p>
      </Show>
      <Dynamic component={chosen()?.view} />
    </>
  );
}
