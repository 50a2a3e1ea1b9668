// https://api.telegram.org/botTOKEN/sendMessage?chat_id=…
import { toUrl } from '../../base/net/url.ts';
import { html } from '../messages/markup.ts';
import { isQuiet, type Kind } from './kind.ts';

/** Telegram answers 400 for a wrong chat, too. */
const WRONG_CHAT = /chat not found|chat_id|thread not found|upgraded|rights|topic_closed/i;

export const telegram: Kind = {
  recognizes: ({ hostname }) => hostname === 'api.telegram.org',
  needs: { chat_id: '1' },
  format: { markup: html, fits: (text) => text.length <= 4_096 },
  payload({ receiver: { url }, alerts, text }) {
    const parameters = Object.fromEntries(toUrl(url).searchParams);
    const options = { parse_mode: 'HTML', link_preview_options: { is_disabled: true } };
    const quiet = isQuiet(alerts) && { disable_notification: true };
    return { url: url.replace(/\?.*/s, ''), body: { ...parameters, text, ...options, ...quiet } };
  },
  faultOf: ({ status, text, isDenied }) => (isDenied || (status === 400 && WRONG_CHAT.test(text))) && 'receiver',
};
