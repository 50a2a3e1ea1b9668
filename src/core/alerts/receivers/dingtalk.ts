// A robot of DingTalk. It supports only part of Markdown, and some HTML.
import { alike, clip, escapeMarkdown, markdown, TAG, tagged } from '../messages/markup.ts';
import { faultOfCodes, type Kind, requestBytesOf } from './kind.ts';

const TITLE_LENGTH_MAX = 64;
const CODES = { limited: [130_101, 410_100, 660_026], message: [34_016, 430_101, 430_102, 430_103, 430_104, 460_101] };

const escape = (text: string): string => escapeMarkdown(alike(alike(text, TAG), /[[\]]/g), /[\\`*_]|^[#>]/g);

export const dingtalk: Kind = {
  recognizes: ({ hostname }) => /^(oapi|api)\.dingtalk\.com$/.test(hostname),
  secret: 'key',
  messagesPerMinute: 20,
  format: { markup: { ...markdown, escape }, fits: (text) => text.length <= 5_000 && requestBytesOf(text) <= 20_000 },
  payload(message) {
    const title = clip(tagged.escape(message.title(TITLE_LENGTH_MAX)), TITLE_LENGTH_MAX);
    return { body: { msgtype: 'markdown', markdown: { title, text: message.text } } };
  },
  sign(payload, { url, secret }, { base64Hmac }, now) {
    if (secret === '') return payload;
    const sign = encodeURIComponent(base64Hmac(secret, `${now}\n${secret}`));
    return { ...payload, url: `${url}${url.includes('?') ? '&' : '?'}timestamp=${now}&sign=${sign}` };
  },
  faultOf: faultOfCodes(CODES),
};
