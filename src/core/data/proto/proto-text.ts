// Makes every message that protobufjs encodes readable again. A user's text may have half of a surrogate pair. In a short text, the encoder
// writes that as bytes that are not UTF-8, and the decoder then refuses the whole message, which may be an entry of the log.
import protobuf from 'protobufjs/minimal.js';

const { utf8 } = protobuf.util;
const { write } = utf8;
utf8.write = (text, buffer, offset) => write(text.toWellFormed(), buffer, offset);
