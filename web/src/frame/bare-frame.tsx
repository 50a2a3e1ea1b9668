// The frame of a page that stands alone, without a cluster behind it.
import type { JSX } from 'solid-js';
import './colours.css';
import './base.css';
import '../parts/parts.css';
import '../answers/answers.css';
import './frame.css';
import { Brand } from './brand.tsx';
import { ThemeButton } from './theme-button.tsx';

export function BareFrame(props: { title: string; children: JSX.Element }) {
  return (
    <>
      <header class="bar">
        <Brand asleep={false} to="#" />
        <nav>
          <span class="muted">{props.title}</span>
        </nav>
        <ThemeButton />
      </header>
      <main>{props.children}</main>
    </>
  );
}
