// https://discord.com/api/webhooks/…
import { markdown } from '../messages/markup.ts';
import type { Kind } from './kind.ts';

const NO_PREVIEWS = 4;

export const discord: Kind = {
  recognizes: ({ hostname }) => /(^|\.)discord(app)?\.com$/.test(hostname),
  // Without it, Discord answers before it has saved the message, and reports no failure to do so.
  adds: { wait: 'true' },
  format: { markup: markdown, fits: (text) => text.length <= 2_000 },
  payload: ({ text }) => ({ body: { content: text, allowed_mentions: { parse: [] }, flags: NO_PREVIEWS } }),
};
