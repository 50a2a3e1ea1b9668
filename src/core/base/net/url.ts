// Parses URLs. Node.js converts a host with IDNA in quadratic time: 40,000 letters take seconds. So `URL` gets a text only through this file,
// which refuses a long host first (scripts/walls.mjs checks that).

/** A name has at most 253 characters. This leaves room for a port, and for percent-encoded letters. */
export const HOST_LENGTH_MAX = 1_024;

/** Finds the login and the host as the URL standard does: any number of slashes or backslashes may follow a scheme. */
const AUTHORITY = /^[^!-\uffff]*(?:([a-z][a-z\d+.-]*):[/\\]*|[/\\]{2,})([^/\\?#]*)/i;

function isQuick(text: string): boolean {
  if (text.length <= HOST_LENGTH_MAX) return true;
  const [, scheme = '', authority = ''] = AUTHORITY.exec(text.replace(/[\t\n\r]/g, '')) ?? [];
  // The origin of `blob:http://HOST` comes from the URL within it.
  return scheme.toLowerCase() !== 'blob' && authority.length - authority.lastIndexOf('@') <= HOST_LENGTH_MAX;
}

/** Like `new URL`. @throws TypeError */
export function toUrl(text: string, base?: string): URL {
  if (!isQuick(text) || !isQuick(base ?? '')) throw new TypeError('the host of the URL is too long');
  return new URL(text, base);
}

/** Returns null if the text is no URL. */
export function parseUrl(text: string, base?: string): URL | null {
  try {
    return toUrl(text, base);
  } catch {
    return null;
  }
}

export const isUrl = (text: string): boolean => parseUrl(text) !== null;

/** The name with which to greet a mail server. It is '' if the URL has none, or one that would not be a single word of SMTP. */
export const helloOf = ({ searchParams }: URL): string =>
  /^(?:[\w.-]{1,253}|\[[\w.:]{1,50}\])$/.exec(searchParams.get('hello') ?? '')?.[0] ?? '';
