// Rules, alerts, silences and receivers over HTTP (docs/alerts.md).
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { durationOf } from '../../core/units.ts';
import type { Clock } from '../../streams/clock.ts';
import { type Caller, localCaller } from '../api/caller.ts';
import { changed, fieldsOf, optionalVersion, type Route } from '../api/http-route.ts';
import type { Alerts } from './alerts.ts';
import { route } from '../api/route.ts';

export function alertRoutes(alerts: Alerts, clock: Clock): Route[] {
  function findRule(name: string) {
    const rule = alerts.rules().find((each) => each.name === name);
    if (rule === undefined)
      throw new VedetteError('NOT_FOUND', `there is no rule ${JSON.stringify(name)}`, { field: 'name' });
    return rule;
  }

  const putRule = (name: string, body: unknown) => {
    const { version, ...rule } = fieldsOf(body);
    return alerts.putRule(name, rule, optionalVersion(version));
  };
  const putSilence = (pathId: string | null, body: unknown) => {
    const { id = null, version, ...silence } = fieldsOf(body);
    if (id !== null && typeof id !== 'string')
      throw invalidArgument('id', `id is ${JSON.stringify(id)}; it must be a string`);
    return alerts.putSilence(pathId ?? id, silence, optionalVersion(version));
  };

  return [
    route('GET /api/v1/alerts', () => alerts.list()),
    route('POST /api/v1/alerts/acknowledge', async ({ body: { id, by }, caller = localCaller }) =>
      changed(await alerts.acknowledge(id, nameOf(caller, by)), `acknowledged the alert ${id}`),
    ),
    route('POST /api/v1/alerts/test', async ({ body, signal }) => {
      const { since = '1d', ...rule } = fieldsOf(body);
      const span = typeof since === 'string' ? durationOf(since) : null;
      if (span === null) throw invalidArgument('since', `since is ${JSON.stringify(since)}; write 6h or 1d`);
      return changed(await alerts.test(rule, clock.now() - span, signal), null);
    }),
    route('GET /api/v1/alerts/rules', () => ({ rules: alerts.rules() })),
    route('PUT /api/v1/alerts/rules', ({ body }) => putRule(nameIn(body), body)),
    route('GET /api/v1/alerts/rules/{name}', ({ params }) => findRule(params.name)),
    route('PUT /api/v1/alerts/rules/{name}', ({ params, body }) => putRule(params.name, body)),
    route('DELETE /api/v1/alerts/rules/{name}', ({ params: { name } }) =>
      alerts.deleteRule(name).then(() => ({ name })),
    ),
    route('GET /api/v1/alerts/receivers', () => ({ receivers: alerts.receivers() })),
    route('PUT /api/v1/alerts/receivers/{name}', ({ params, body }) => {
      const { version, ...receiver } = fieldsOf(body);
      return alerts.putReceiver(params.name, receiver, optionalVersion(version));
    }),
    route('DELETE /api/v1/alerts/receivers/{name}', ({ params: { name } }) =>
      alerts.deleteReceiver(name).then(() => ({ name })),
    ),
    route('POST /api/v1/alerts/receivers/{name}/test', async ({ params: { name } }) => {
      await alerts.testReceiver(name);
      return changed({ name, sent: true }, `sent a test message to the receiver ${name}`);
    }),
    route('GET /api/v1/silences', () => ({ silences: alerts.silences() })),
    route('POST /api/v1/silences', ({ body }) => putSilence(null, body)),
    route('PUT /api/v1/silences/{id}', ({ params, body }) => putSilence(params.id, body)),
    route('DELETE /api/v1/silences/{id}', ({ params: { id } }) => alerts.deleteSilence(id).then(() => ({ id }))),
  ];
}

/** A token says who the caller is. Only callers without one may say it themselves. */
const nameOf = ({ tokenId, tokenName, name, role }: Caller, claimed = ''): string =>
  tokenName ?? ((tokenId === null && claimed.trim()) || (role === 'local' ? 'a local user' : name));

function nameIn(body: unknown): string {
  const { name } = fieldsOf(body);
  if (name === undefined || name === '') throw invalidArgument('name', 'name is missing');
  if (typeof name !== 'string') throw invalidArgument('name', `name is ${JSON.stringify(name)}; it must be a string`);
  return name;
}
