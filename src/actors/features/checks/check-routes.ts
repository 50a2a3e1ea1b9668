// Checks over HTTP (docs/checks.md).
import { checkKind } from '../../../core/features/checks/stored-check.ts';
import { invalidArgument, unavailable } from '../../../core/base/errors.ts';
import { changed, isReply, type Route } from '../../base/api/http-route.ts';
import { route } from '../../base/api/route.ts';
import type { RouteKey } from '../../base/api/table/routes.ts';
import { documentRoutes } from '../../cluster/control/document-routes.ts';
import { missingDocument } from '../../cluster/control/document-store.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { Checks } from './checks.ts';
import { errorForCaller, failureOfCall, hasPingUrls, seesPingUrls, withPingUrls } from './ping-urls.ts';

const PINGS = [
  '/api/v1/checks/{name}/ping',
  '/api/v1/checks/{name}/ping/{result}',
  '/ping/{name}/{secret}',
  '/ping/{name}/{secret}/{result}',
] as const;

function addPingUrls(checks: Checks, plain: Route): Route {
  if (!hasPingUrls(`${plain.method} ${plain.path}` as RouteKey)) return plain;
  return {
    ...plain,
    async handle(request) {
      const { jobs } = checks;
      const answer = await plain.handle(request);
      if (seesPingUrls(request)) await jobs.prepareUrls();
      const complete = (body: unknown) => withPingUrls(body, request, ({ name = '' }) => jobs.pingPath(name));
      return isReply(answer) ? { ...answer, body: complete(answer.body) } : complete(answer);
    },
  };
}

async function existing(checks: Checks, name: string): Promise<Json<'Check'>> {
  const { complete, incompleteReason } = await checks.completeness();
  const check = await checks.get(name);
  if (check !== undefined) return check;
  const missing = missingDocument(checkKind, name);
  throw complete ? missing : unavailable(`${missing.message} here, but ${incompleteReason}`);
}

/** It ignores the body, because an operator may change nothing else. */
const pauseRoute = (checks: Checks, action: 'pause' | 'resume'): Route =>
  route(`POST /api/v1/checks/{name}/${action}`, async ({ params: { name } }) => {
    await existing(checks, name);
    return changed(await checks.put(name, { paused: action === 'pause' }), `${action}d the check ${name}`);
  });

export const checkRoutes = (checks: Checks): Route[] => [
  ...documentRoutes(checkKind, checks).map((plain) => addPingUrls(checks, plain)),
  addPingUrls(checks, pauseRoute(checks, 'pause')),
  addPingUrls(checks, pauseRoute(checks, 'resume')),
  route('GET /api/v1/checks/{name}/history', async ({ params: { name } }) => {
    const history = await checks.history(await existing(checks, name));
    // The runs and the reasons come from the control group's state, which may be old.
    return history.complete ? { ...history, ...(await checks.completeness()) } : history;
  }),
  ...PINGS.flatMap((path) => [`GET ${path}`, `POST ${path}`] as const).map((key) =>
    route(key, async (request) =>
      checks.jobs
        .ping({ ...request.params, caller: request.caller }, failureOfCall(request))
        .catch((error: unknown) => {
          throw errorForCaller(key, error);
        }),
    ),
  ),
  route('POST /api/v1/checks/{name}/ping-url', async ({ params: { name }, serverUrl = '' }) => {
    await checks.jobs.replaceUrl(name);
    return changed(
      { name, pingUrl: serverUrl + checks.jobs.pingPath(name) },
      `replaced the URL of the scheduled job ${name}`,
    );
  }),
  route('GET /api/v1/availability', ({ query, signal }) => {
    const over = query.get('over') || 'day';
    if (over === 'day' || over === 'month') return checks.availability(over, signal);
    throw invalidArgument('over', `over is ${JSON.stringify(over)}; it must be day or month`);
  }),
];
