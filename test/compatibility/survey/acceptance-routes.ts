// Calls the routes and commands that release 0.6.0 added, as routes.ts does.
import { json, type Server } from '../program.ts';
import { announceInstallation, logFailure, reportFailures } from '../stored/accepted.ts';
import type { Call } from './routes.ts';
import type { Commands } from './survey.ts';

const FAILING_HOSTS = ['importer-commands', 'importer-broker', 'importer-dashboard'];

const brokerAt = (up: Server, grpc: string, origin: string) => ({
  api: `${origin}/api/v1`,
  grpc,
  origin,
  until: up.until,
});

/** A failure has an alert only after half a minute. So it begins early, and goes on until the returned timer is cleared. */
export function keepFailing(up: Server, grpc: string, origin: string): NodeJS.Timeout {
  // If reports fail, `surveyAcceptances` says so.
  return setInterval(() => void reportFailures(brokerAt(up, grpc, origin), FAILING_HOSTS).catch(() => {}), 1_000);
}

export async function surveyAcceptances(
  up: Server,
  grpc: string,
  origin: string,
  calls: Record<string, Call>,
  surveyCommands: (commands: Commands) => Promise<void>,
): Promise<void> {
  const broker = brokerAt(up, grpc, origin);
  const acceptanceId = async () =>
    (await json<{ accepted: { id: string }[] }>(`${broker.api}/alerts/accepted`)).accepted[0]?.id ?? '';
  const [forCommands = '', ...forRoutes] = await Promise.all(FAILING_HOSTS.map((host) => logFailure(broker, host)));
  await announceInstallation(broker, 'importer-commands');
  for (const [at, call] of Object.values(calls).entries()) {
    const id = forRoutes[at] ?? '';
    await call('GET /api/v1/alerts/planned');
    await call(`GET /api/v1/alerts/acceptable?id=${encodeURIComponent(id)}`);
    await call('POST /api/v1/alerts/accept', { id });
    await call('GET /api/v1/alerts/accepted');
    await call(`DELETE /api/v1/alerts/accepted/{id=${await acceptanceId()}}`);
  }
  await surveyCommands({ 'alerts accept': [forCommands], 'alerts accepted': [] });
  await surveyCommands({ 'alerts unaccept': [await acceptanceId()] });
}
