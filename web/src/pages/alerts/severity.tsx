// A severity may be any word. The usual ones have a colour and an order.

const URGENT = ['critical', 'page', 'error', 'fatal', 'emergency', 'disaster', 'high'];
const CALM = ['info', 'none', 'notice', 'debug', 'low'];

/** The most urgent comes first. */
export const rankOf = (severity: string): number =>
  URGENT.includes(severity.toLowerCase()) ? 0 : CALM.includes(severity.toLowerCase()) ? 2 : 1;

export const Severity = (props: { of: string }) => (
  <span class="pill severity" data-tone={['bad', 'warn', ''][rankOf(props.of)]}>
    {props.of}
  </span>
);
