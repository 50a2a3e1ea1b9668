// Shows the name and role of the logged-in user, and a button to log out. Without a login it shows nothing.
import { Show } from 'solid-js';
import { link } from './address.ts';
import { ownToken } from '../store/session.ts';

export function SessionInfo() {
  return (
    <Show when={ownToken()}>
      {(token) => (
        <form class="session" method="post" action={link('/logout')}>
          <span class="own-name" title={token().name}>
            {token().name?.replace(/ <[^<>]*@[^<>]*>$/, '')}
          </span>
          <span title={`Token ${token().id}`}>{token().role}</span>
          <button type="submit" class="plain">
            Log out
          </button>
        </form>
      )}
    </Show>
  );
}
