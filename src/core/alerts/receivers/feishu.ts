// A robot of Feishu or Lark.
import { tagged } from '../messages/markup.ts';
import { faultOfCodes, type Kind, requestBytesOf } from './kind.ts';

const faultOfCode = faultOfCodes({ limited: [11_232], message: [19_036] });

export const feishu: Kind = {
  recognizes: ({ hostname }) => /^open\.(feishu\.cn|larksuite\.com)$/.test(hostname),
  secret: 'key',
  messagesPerMinute: 100,
  format: { markup: tagged, fits: (text) => requestBytesOf(text) <= 20_000 },
  payload: ({ text }) => ({ body: { msg_type: 'text', content: { text } } }),
  sign(payload, { secret }, { base64Hmac }, now) {
    if (secret === '') return payload;
    const timestamp = String(Math.floor(now / 1000));
    const sign = base64Hmac(`${timestamp}\n${secret}`, '');
    return { ...payload, body: JSON.stringify({ timestamp, sign, ...(JSON.parse(payload.body) as object) }) };
  },
  // This code also stands for other bad requests.
  faultOf: (reply) => (reply.code === 9_499 && /too many request/i.test(reply.text) ? 'limited' : faultOfCode(reply)),
};
