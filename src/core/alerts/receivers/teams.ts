// A workflow of Microsoft Teams, or one of its retired connectors.
import { markdown, type Markup } from '../messages/markup.ts';
import { faultOfStatus, type Kind, requestBytesOf } from './kind.ts';

const CONNECTOR = /(\.webhook\.office|^outlook\.office(365)?)\.com$/;
const RETIRED =
  'Microsoft has retired the connectors of Teams, so messages may not arrive: create a webhook with the app Workflows, and use its URL';

/** A card of Teams also has functions, such as `{{DATE(…)}}`. */
export const card: Markup = { ...markdown, escape: (text) => markdown.escape(text).replace(/\{(?=\{)/g, '{\u200b') };

export function cardMessage(version: string, body: readonly object[], more = {}): Readonly<Record<string, unknown>> {
  const $schema = 'http://adaptivecards.io/schemas/adaptive-card.json';
  const content = { $schema, type: 'AdaptiveCard', version, body, ...more };
  return { type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] };
}

export const teams: Kind = {
  recognizes: ({ hostname }) => CONNECTOR.test(hostname) || /\.(logic\.azure|powerplatform)\.com$/.test(hostname),
  warnings: (_, { hostname }) => [CONNECTOR.test(hostname) && RETIRED],
  // Teams takes 28 KB, and counts the text as UTF-16.
  format: { markup: card, fits: (text) => text.length <= 13_000 && requestBytesOf(text) <= 28_000 },
  payload: ({ text }) => ({ body: cardMessage('1.4', [{ type: 'TextBlock', text, wrap: true }]) }),
  faultOf({ text }) {
    // A connector answers 200, and names the true status in the body.
    const wrapped = /delivery failed(?:.*?HTTP error (\d{3}))?/i.exec(text);
    return wrapped !== null && faultOfStatus(Number(wrapped[1] ?? 500));
  },
};
