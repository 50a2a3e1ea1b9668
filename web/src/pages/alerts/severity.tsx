// A severity has a shape, a word and a colour.
import { type Urgency, urgencyOf } from '../../../../src/core/base/severity.ts';
import './alert-parts.css';

/** An octagon, a diamond, a triangle and a ring. */
const SHAPES: Readonly<Record<Urgency, string>> = {
  critical: 'M4 0h6l4 4v6l-4 4H4l-4-4V4zM6 3v5h2V3zM6 9.5v2h2v-2z',
  error: 'M7 0l7 7-7 7-7-7z',
  warning: 'M7 1l7 12H0zM7 4.6L3.1 11.2h7.8z',
  info: 'M7 2a5 5 0 1 0 .01 0zM7 3.5a3.5 3.5 0 1 0 .01 0z',
};

export function Severity(props: { of: string }) {
  const urgency = () => urgencyOf({ severity: props.of });
  return (
    <span class="severity" data-urgency={urgency()} title={props.of}>
      <svg viewBox="0 0 14 14" aria-hidden="true">
        <path d={SHAPES[urgency()]} fill-rule="evenodd" />
      </svg>
      {props.of}
    </span>
  );
}
