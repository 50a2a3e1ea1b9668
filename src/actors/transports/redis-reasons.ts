// Rewrites the errors of ioredis and of Redis for operators. A reason says who has refused, and which part of `--storage` mends it.
import type { RedisStorage } from '../../core/base/net/storage-url.ts';

/** Errors of ioredis that say that no node could be reached, but not why. */
export const NO_NODE = /^Too many Cluster redirections|^Connection is closed/;

const LOGIN_REFUSED = /^(?:NOAUTH|WRONGPASS) /;

/** The start of the reason for a missing or wrong password. */
export const NEEDS_LOGIN = 'the server refuses the login';

/** Rewrites the messages of ioredis that mention its options, which users cannot change. */
export const plain = (message: string): string =>
  message
    .replace(/^(?:Socket timeout|timeout$|connect ETIMEDOUT).*/, 'the server does not answer')
    .replace(/^(?:Connection is closed|Stream isn't writeable).*/, 'the connection was closed');

/** @param mode the part of the scheme that follows `redis`, such as `+cluster`. */
export const schemeOf = ({ tls }: RedisStorage, mode = ''): string => `redis${tls ? 's' : ''}${mode}://`;

/** Says why there is no connection. The clients for Sentinels and for a Cluster wrap the cause in a general error. */
export function reasonOf(error: Error & { readonly lastNodeError?: Error }, storage: RedisStorage): string {
  const { message } = error.lastNodeError ?? error;
  const sentinels = /^All sentinels are unreachable[^.]*\.(?: Last error: (.*))?$/.exec(message);
  if (sentinels !== null) return reasonOfSentinels(sentinels[1], storage);
  if (message.startsWith('WRONGPASS '))
    return `${NEEDS_LOGIN}: the user or the password in --storage is wrong (${message})`;
  if (LOGIN_REFUSED.test(message))
    return `${NEEDS_LOGIN}; give it in --storage, as user:password@ before the address (${message})`;
  if (message.includes('cluster support disabled'))
    return `the server is not a node of a Redis Cluster; write ${schemeOf(storage)}`;
  return plain(message);
}

function reasonOfSentinels(last: string | undefined, storage: RedisStorage): string {
  if (last === undefined) return `the Sentinels do not know a replica of ${storage.master}`;
  if (last.includes('No such master')) return `the Sentinels do not know a primary named ${storage.master}`;
  if (LOGIN_REFUSED.test(last))
    return `the Sentinels refuse the login; give theirs in the options sentinel_password and sentinel_username (${last})`;
  if (last.startsWith('NOPERM ')) return `the Sentinels refuse a command to the user in sentinel_username (${last})`;
  if (/unknown command .sentinel/i.test(last)) return `the server is not a Sentinel; write ${schemeOf(storage)}`;
  return plain(last);
}
