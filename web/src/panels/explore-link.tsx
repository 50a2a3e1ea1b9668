// The link "Open in Explore", which every chart has.
import { Show } from 'solid-js';
import '../charts/charts.css';
import type { TimeView } from '../charts/time-view.ts';
import { link } from '../frame/address.ts';
import { explorePath, type PanelSpec, type When } from './panel-spec.ts';

export const whenOf = (view: TimeView): When => (view.isLive() && (view.liveWindow ?? view.window)()) || view.range();

export function ExploreLink(props: {
  spec: PanelSpec;
  when: When;
  /** The title of the chart. With it, the link is only an icon. */
  about?: string;
}) {
  const label = () => (props.about === undefined ? undefined : `Open in Explore: ${props.about}`);
  return (
    <a
      class="to-explore"
      href={link(explorePath(props.spec, props.when))}
      aria-label={label()}
      title="Open in Explore"
      // A new tab keeps what the user has entered in a dialog.
      onClick={({ currentTarget }) => {
        if (currentTarget.closest('dialog') !== null) currentTarget.target = '_blank';
      }}
    >
      <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
        <path d="M8 1.7a6.3 6.3 0 1 0 0 12.6A6.3 6.3 0 0 0 8 1.7zM10.8 5.2 9.2 9.2 5.2 10.8 6.8 6.8z" />
      </svg>
      <Show when={props.about === undefined}>Open in Explore</Show>
    </a>
  );
}
