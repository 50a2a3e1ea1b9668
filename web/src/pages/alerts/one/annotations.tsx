// The annotations of an alert, such as its description and its runbook.
import { For, Show } from 'solid-js';
import { link } from '../../../frame/address.ts';
import type { Alert } from '../../../store/alerts.ts';

/** Anybody who writes a rule or a label can choose this text, so only addresses of web pages become links. */
const isWebAddress = (text: string): boolean => /^https?:\/\/\S+$/i.test(text);

export function Annotations(props: { alert: Alert }) {
  const entries = () =>
    Object.entries(props.alert.annotations)
      .map(([name, text]) => [name, text.trim()] as const)
      .filter(([, text]) => text !== '' && !props.alert.text.includes(text));
  const links = () => entries().filter(([, text]) => isWebAddress(text));
  return (
    <>
      <For each={entries().filter(([, text]) => !isWebAddress(text))}>
        {([name, text]) => (
          <p class="annotation">{['description', 'summary', 'message'].includes(name) ? text : `${name}: ${text}`}</p>
        )}
      </For>
      <Show when={links().length > 0}>
        <p class="links">
          <For each={links()}>
            {([name, url]) => (
              <a href={link(url)} title={url} target="_blank" rel="noopener noreferrer">
                {name.replace(/_?url$/i, '').replaceAll('_', ' ') || 'link'}
              </a>
            )}
          </For>
        </p>
      </Show>
    </>
  );
}
