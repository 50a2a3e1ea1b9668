// Calls the routes and commands that release 0.6.0 added, as routes.ts does.
import { json, type Server } from '../program.ts';
import { announceInstallation, logFailure } from '../stored/accepted.ts';
import type { Call } from './routes.ts';
import type { Commands } from './survey.ts';

export async function surveyAcceptances(
  up: Server,
  grpc: string,
  origin: string,
  calls: Record<string, Call>,
  surveyCommands: (commands: Commands) => Promise<void>,
): Promise<void> {
  const broker = { api: `${origin}/api/v1`, grpc, origin, until: up.until };
  const acceptanceId = async () =>
    (await json<{ accepted: { id: string }[] }>(`${broker.api}/alerts/accepted`)).accepted[0]?.id ?? '';
  const [forCommands = '', ...forRoutes] = await Promise.all(
    ['commands', ...Object.keys(calls)].map((name) => logFailure(broker, `importer-${name}`)),
  );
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
