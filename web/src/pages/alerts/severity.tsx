// The label of a severity.
import { rankOf } from '../../../../src/core/alerts/severity.ts';

export const Severity = (props: { of: string }) => (
  <span class="pill severity" data-tone={['bad', 'bad', 'warn', ''][rankOf(props.of)]}>
    {props.of}
  </span>
);
