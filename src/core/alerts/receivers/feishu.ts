// A robot of Feishu or Lark.
import { tagged } from '../messages/markup.ts';
import { faultOfCodes, type Kind, requestBytesOf } from './kind.ts';

export const feishu: Kind = {
  recognizes: ({ hostname }) => /^open\.(feishu\.cn|larksuite\.com)$/.test(hostname),
  secret: 'key',
  format: { markup: tagged, fits: (text) => requestBytesOf(text) <= 20_000 },
  payload: ({ text }) => ({ body: { msg_type: 'text', content: { text } } }),
  sign(payload, { secret }, { base64Hmac }, now) {
    if (secret === '') return payload;
    const timestamp = String(Math.floor(now / 1000));
    const sign = base64Hmac(`${timestamp}\n${secret}`, '');
    return { ...payload, body: JSON.stringify({ timestamp, sign, ...(JSON.parse(payload.body) as object) }) };
  },
  faultOf: faultOfCodes({ limited: [11_232], message: [19_036] }),
};
