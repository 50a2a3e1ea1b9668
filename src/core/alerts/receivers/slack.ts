// https://hooks.slack.com/services/… Mattermost and Rocket.Chat take this format, too, and know Markdown's links.
import { alike, html, type Markup, outsideAddresses, withoutLinks } from '../messages/markup.ts';
import type { Kind } from './kind.ts';

/** `_` and `~` format only at the edges of words. */
const FORMATTING = /[*`]|(?<![\p{L}\p{N}])[_~](?=[^_~]*[_~])/gu;

export const slackMarkup: Markup = {
  escape: (text) => html.escape(outsideAddresses(withoutLinks(text), (part) => alike(part, FORMATTING))),
  withCode: (escaped) => escaped.replace(/ˋ([^ˋ]+)ˋ/g, '`$1`'),
  bold: (text) => `*${text}*`,
  link: (text, url) => `<${url}|${text}>`,
  newline: '\n',
};

export const slack: Kind = {
  recognizes: ({ hostname }) => /^hooks\.slack(-gov)?\.com$/.test(hostname),
  format: { markup: slackMarkup, fits: (text) => text.length <= 4_000 },
  payload: ({ text }) => ({ body: { text, unfurl_links: false, unfurl_media: false } }),
  faultOf: ({ isDenied }) => isDenied && 'receiver',
};
