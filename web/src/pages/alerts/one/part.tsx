import { type JSX, Show } from 'solid-js';
import { link } from '../../../frame/address.ts';

/** A card on the page of an alert. @param props.more a link beside its title. */
export function Part(props: {
  title: string;
  more?: readonly [text: string, path: string] | undefined;
  children: JSX.Element;
}) {
  return (
    <section class="card alert-part" aria-label={props.title}>
      <header>
        <h2>{props.title}</h2>
        <Show when={props.more}>{(more) => <a href={link(more()[1])}>{more()[0]}</a>}</Show>
      </header>
      {props.children}
    </section>
  );
}
