// The Redis user that docs/redis.md tells people to create.
import { readFileSync } from 'node:fs';
import type { RedisServer } from '../../scenarios/engine/live/redis-server.ts';

const DOCUMENTED = /^redis-cli (acl setuser .+)$/m.exec(readFileSync('docs/redis.md', 'utf8'))?.[1] ?? '';

/** @param changes rights to add or to take away. @returns the URL with the user's name and password. */
export async function withDocumentedUser(servers: readonly RedisServer[], url: string, ...changes: string[]) {
  for (const server of servers) await server.cli(...DOCUMENTED.replaceAll("'", '').split(' '), ...changes);
  return url.replace('//', '//vedette:PASSWORD@');
}
