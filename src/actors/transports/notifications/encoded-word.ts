/** Returns a header's value that arrives unchanged (RFC 2047). A text that looks encoded is encoded, too, or the reader would decode it. */
export const encodedWord = (text: string): string =>
  /^[ -~]*$/.test(text) && !/=\?.*\?=/.test(text) ? text : `=?UTF-8?B?${Buffer.from(text).toString('base64')}?=`;
