// Creates a token while the services of a server start.
import { setTimeout as sleep } from 'node:timers/promises';
import { TOKEN_NAME_LENGTH_MAX } from '../../actors/base/api/caller.ts';
import type { AgentRights } from '../../core/features/sign-on/host-token.ts';
import type { AskBrokers } from '../common/ask-brokers.ts';

const RETRY_FOR_MS = 90_000;
const RETRY_EVERY_MS = 500;

/** Repeats a request, because the broker of a small server answers late while the services start. */
export async function retry<T>(request: () => Promise<T>, isBusy = () => false): Promise<T> {
  let deadline = performance.now() + RETRY_FOR_MS;
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (isBusy()) deadline = performance.now() + RETRY_FOR_MS;
      if (performance.now() > deadline) throw error;
      await sleep(RETRY_EVERY_MS);
    }
  }
}

/** A request without an answer may have made a token that nobody has. That one is revoked before the next attempt. */
export async function createToken(
  ask: AskBrokers,
  role: 'agent' | 'admin' | 'dashboard' | 'viewer',
  fullName: string,
  rights?: AgentRights,
): Promise<string> {
  const name = fullName.slice(0, TOKEN_NAME_LENGTH_MAX);
  let before: readonly string[] | undefined;
  return retry(async () => {
    const { tokens } = await ask('GET /api/v1/tokens');
    const ids = tokens.filter((each) => each.role === role && each.name === name).map(({ id }) => id);
    const known = (before ??= ids);
    for (const id of ids.filter((each) => !known.includes(each)))
      await ask('DELETE /api/v1/tokens/{id}', { params: { id } });
    return (await ask('POST /api/v1/tokens', { body: { role, name, ...rights } })).token;
  });
}
