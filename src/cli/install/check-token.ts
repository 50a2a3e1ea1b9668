// Asks the brokers whether they accept the token of an agent, so that a wrong token does not replace one that works.
import { firstValueFrom, timeout } from 'rxjs';
import type { MonitorClient } from '../../actors/base/api/monitor-client.ts';
import { unavailable, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import { askInTurn } from '../common/ask-brokers.ts';
import { credentialsOf } from '../common/connect.ts';
import type { Values } from '../common/flags.ts';
import { patientClients } from '../common/patience.ts';

/** A broker that accepts the token ends the session of `trySession` with INVALID_ARGUMENT. */
const accepts = (error: VedetteError | null): boolean => error?.code === 'INVALID_ARGUMENT';

/**
 * @throws VedetteError if a broker refuses the token and none accepts it. It is not an error if none answers: an agent may be installed
 * before its brokers.
 */
export async function checkAgentToken(values: Values): Promise<void> {
  const credentials = credentialsOf(values);
  if (credentials.token === null) return;
  const clients = patientClients(credentials);
  const brokers = parseAddresses(values.text('brokers'), 'brokers');
  const errors: (VedetteError | null)[] = [];
  // One broker that accepts the token is enough. Another one may be cut off, and not have heard of the token yet.
  await askInTurn(brokers, async (address) => {
    errors.push(await trySession(clients.get(address)));
    if (!errors.some(accepts)) throw unavailable('it has not accepted the token');
  }).catch(() => {});
  clients.close();
  if (errors.some(accepts)) return;
  const refusal = errors.find((error) => error?.code === 'UNAUTHENTICATED' || error?.code === 'PERMISSION_DENIED');
  if (refusal) throw new VedetteError(refusal.code, `${refusal.message}. Nothing was changed`, { field: 'token' });
}

/** Opens a session without a Hello, the message that names the host, so that no host appears. Returns the broker's error, if any. */
function trySession(client: MonitorClient): Promise<VedetteError | null> {
  const { inbox, outbox } = client.reportMetrics();
  outbox.next({});
  return firstValueFrom(inbox.pipe(timeout(limits.commands.answerMs)))
    .then(
      () => null,
      (error: unknown) => (error instanceof VedetteError ? error : null),
    )
    .finally(() => outbox.complete());
}
