// Hides secrets in error messages. A message may quote a value that holds one by mistake, such as a token in the place of a file's name.

/** Unlike the name of a metric, the secret part of a token has capital letters. */
const TOKEN = /(vedette_[a-z0-9]{1,32}_)(?=[\w-]{0,100}[A-Z])[\w-]{20,}/g;
/** `USER:PASSWORD@` is an example in a message, and `host:587/?to=a@b` has a port. */
const LOGIN = /(:\/\/[^\s"/:@[]{0,200}:)(?!PASSWORD@|\d+[/?,])[^\s"]{1,500}@/g;
/** A login may be only a token. */
const USER = /(:\/\/)[^\s"/:@?#[]{1,500}@/g;

/** The names of parameters and labels that hold secrets. */
export const SECRET_NAME =
  /token|secret|passw|passphrase|credential|signature|community|authorization|(?:auth|key|sig|(?<![a-z])(?:pass|pwd))(?![a-z])/i;
const PARAMETER = new RegExp(
  String.raw`([?&](?=[^\s"=&?]{0,100}?(?:${SECRET_NAME.source}))[^\s"=&?]{1,100}=)[^\s"&…]+`,
  'gi',
);
const ENCODED_VALUE = /([?&][^\s"=&?]{1,100}=)([^\s"&]+)/g;
const NESTED_MAX = 3;

/** The value of a parameter may be a URL with secrets of its own, as for the blackbox exporter. */
function hideNested(text: string, depth: number): string {
  const shown = text.replace(TOKEN, '$1…').replace(LOGIN, '$1…@').replace(USER, '$1…@').replace(PARAMETER, '$1…');
  if (depth === NESTED_MAX || !shown.includes('%')) return shown;
  return shown.replace(ENCODED_VALUE, (whole, start: string, value: string) => {
    const plain = new URLSearchParams(`v=${value}`).get('v') ?? '';
    const inner = hideNested(plain, depth + 1);
    return inner === plain ? whole : start + encodeURIComponent(inner);
  });
}

export const hideSecrets = (text: string): string => hideNested(text, 0);

/** Quotes a text that was meant as an address. It may be a malformed URL, so all that could be a login or a query is left out. */
export const quotedAddress = (text: string): string =>
  JSON.stringify(text.replace(/^([a-z+]+:\/\/)?.*@/is, '$1…@').replace(/\?.*/s, '?…'));

const SECRET_FIELDS: ReadonlySet<string> = new Set(['url', 'secret', 'password', 'token']);

/** The body of a request, for the audit log. */
export const jsonWithoutSecrets = (body: unknown): string =>
  JSON.stringify(body, (field, value: unknown) => (SECRET_FIELDS.has(field) ? '…' : value));
