// Hides secrets in error messages. A message may quote a value that holds one by mistake, such as a token in the place of a file's name.

/** Unlike the name of a metric, the secret part of a token has capital letters. */
const TOKEN = /(vedette_[a-z0-9]{1,32}_)(?=[\w-]{0,100}[A-Z])[\w-]{20,}/g;
/** `USER:PASSWORD@` is an example in a message, and `host:587/?to=a@b` has a port. */
const LOGIN = /(:\/\/[^\s"/:@[]{0,200}:)(?!PASSWORD@|\d+[/?,])[^\s"]{1,500}@/g;
const PARAMETER = /([?&][\w-]{0,40}(?:token|key|secret|password|sig)=)[^\s"&…]+/gi;

export const hideSecrets = (text: string): string =>
  text.replace(TOKEN, '$1…').replace(LOGIN, '$1…@').replace(PARAMETER, '$1…');

/** Quotes a text that was meant as an address. It may be a malformed URL, so all that could be a login or a query is left out. */
export const quotedAddress = (text: string): string =>
  JSON.stringify(text.replace(/^([a-z+]+:\/\/)?.*@/is, '$1…@').replace(/\?.*/s, '?…'));

const SECRET_FIELDS: ReadonlySet<string> = new Set(['url', 'secret', 'password', 'token']);

/** The body of a request, for the audit log. */
export const jsonWithoutSecrets = (body: unknown): string =>
  JSON.stringify(body, (field, value: unknown) => (SECRET_FIELDS.has(field) ? '…' : value));
