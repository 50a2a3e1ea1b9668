// A robot of WeCom. It gets plain text, because its Markdown has no way to escape, and is not shown in WeChat.
import { tagged } from '../messages/markup.ts';
import { bytesOf, faultOfCodes, type Kind } from './kind.ts';

export const wecom: Kind = {
  recognizes: ({ hostname }) => hostname === 'qyapi.weixin.qq.com',
  format: { markup: tagged, fits: (text) => bytesOf(text) <= 2_048 },
  payload: ({ text }) => ({ body: { msgtype: 'text', text: { content: text } } }),
  messagesPerMinute: 20,
  faultOf: faultOfCodes({ limited: [45_009, 45_033], message: [40_058, 45_002] }),
};
