// A link to a part of the manual. It opens a new tab, so that a half-filled form stays.
import { link } from '../frame/address.ts';

/** @param props.page The path in `docs` without `.md`, and with a heading if needed: `checks#retries`. */
export function ManualLink(props: { page: string }) {
  return (
    <a class="manual-link" href={link(`/manual/${props.page}`)} target="_blank" rel="noopener">
      Manual
    </a>
  );
}
