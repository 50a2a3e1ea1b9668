// Asks the brokers whether they accept the token of an agent, so that wrong flags do not replace some that work.
import { firstValueFrom, timeout } from 'rxjs';
import type { MonitorClient } from '../../actors/base/api/monitor-client.ts';
import { unavailable, VedetteError } from '../../core/base/errors.ts';
import { parseHostName } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import { askInTurn } from '../common/ask-brokers.ts';
import { credentialsOf } from '../common/connect.ts';
import type { Values } from '../common/flags.ts';
import { patientClients } from '../common/patience.ts';

/** A broker that accepts the token ends the calls of `tryToken` with INVALID_ARGUMENT. */
const accepts = (error: VedetteError | null): boolean => error?.code === 'INVALID_ARGUMENT';

/**
 * @throws VedetteError if a broker refuses the token and none accepts it. It is not an error if none answers: an agent may be installed
 * before its brokers.
 * @param isRenewed true if the token will follow the agent's flags, so it need not fit them yet.
 */
export async function checkAgentToken(values: Values, isRenewed = false): Promise<void> {
  const credentials = credentialsOf(values);
  if (credentials.token === null) return;
  const clients = patientClients(credentials);
  const brokers = parseAddresses(values.text('brokers'), 'brokers');
  const hostId = isRenewed ? '' : parseHostName(values.text('host-id'), 'host-id');
  const errors: (VedetteError | null)[] = [];
  // One broker that accepts the token is enough. Another one may be cut off, and not have heard of the token yet.
  await askInTurn(brokers, async (address) => {
    errors.push(await tryToken(clients.get(address), hostId, !isRenewed && values.switch('run-checks')));
    if (!errors.some(accepts)) throw unavailable('it has not accepted the token');
  }).catch(() => {});
  clients.close();
  if (errors.some(accepts)) return;
  const refusal = errors.find((error) => error?.code === 'UNAUTHENTICATED' || error?.code === 'PERMISSION_DENIED');
  if (refusal) throw new VedetteError(refusal.code, `${refusal.message}. Nothing was changed`, { field: 'token' });
}

const errorOf = (call: Promise<unknown>): Promise<VedetteError | null> =>
  call.then(
    () => null,
    (error: unknown) => (error instanceof VedetteError ? error : null),
  );

/** Each call has a mistake that a broker finds only after it has checked the token, so no host appears. Returns the broker's error, if any. */
async function tryToken(client: MonitorClient, hostId: string, runsChecks: boolean): Promise<VedetteError | null> {
  const { inbox, outbox } = client.reportMetrics();
  outbox.next({ hello: { agentId: 'install', hostId, labels: { '': 'no name' } } });
  const error = await errorOf(firstValueFrom(inbox.pipe(timeout(limits.commands.answerMs))));
  outbox.complete();
  return runsChecks && accepts(error) ? errorOf(client.syncChecks({ hostId: '' })) : error;
}
