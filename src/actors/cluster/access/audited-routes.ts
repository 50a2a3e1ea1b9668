// Puts every change that an operator or an admin makes over HTTP into the audit log (audit-trail.ts).
import { isObject } from '../../../core/base/is-object.ts';
import { jsonWithoutSecrets } from '../../../core/base/net/secrets.ts';
import { isPrivileged, localCaller, mayCall } from '../../base/api/caller.ts';
import { type HttpRequest, isReply, type Route } from '../../base/api/http-route.ts';
import type { RouteKey } from '../../base/api/table/routes.ts';
import type { AuditTrail } from './audit-trail.ts';
import { changeText } from './change-text.ts';

/** These only read, although they take a body. */
const READS: readonly string[] = ['POST /api/v1/alerts/test', 'POST /api/v1/dashboards/translate'] satisfies RouteKey[];
/** A broker that is cut off must be healed without a majority. Only one with --allow-faults has these routes. */
const FAULTS: readonly string[] = ['PUT /api/v1/faults/{name}', 'DELETE /api/v1/faults/{name}'] satisfies RouteKey[];

/** The fields of a body and their lists, without what lies deeper. Nobody has checked its depth yet. */
function outlineOf(body: Readonly<Record<string, unknown>>): string {
  const flat = (value: unknown) => (typeof value === 'object' && value !== null ? '…' : value);
  const entries = Object.entries(body).map(([name, one]) => [name, Array.isArray(one) ? one.map(flat) : flat(one)]);
  return jsonWithoutSecrets(Object.fromEntries(entries));
}

function withAudit({ method, path: pattern, access, handle }: Route, trail: AuditTrail): Route['handle'] {
  const key = `${method} ${pattern}`;
  if (method === 'GET' || !(isPrivileged(access) || access === 'annotate') || READS.includes(key)) return handle;
  return async (request: HttpRequest) => {
    const { params, body, caller: { name: who, role } = localCaller } = request;
    // An agent's annotations are reports, like its samples. They must not push the changes of people out of the log.
    if (access === 'annotate' && !mayCall(role, 'operator')) return handle(request);
    const path = pattern.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name] ?? ''));
    const run = async () => handle(request);
    function describe(answer: unknown): string | null {
      const { change = changeText(method, path, body) } = isReply(answer) ? answer : {};
      return change;
    }
    if (FAULTS.includes(key)) {
      const answer = await run();
      trail.recordLater(who, describe(answer) ?? key);
      return answer;
    }
    // Only the handler knows the secrets in what an admin sends.
    const sent = access === 'operator' && isObject(body) ? ` ${outlineOf(body)}` : '';
    return trail.audited({ who, request: `${method} ${path}${sent}`, run, describe });
  };
}

export const auditedRoutes = (routes: readonly Route[], trail: AuditTrail): Route[] =>
  routes.map((route) => ({ ...route, handle: withAudit(route, trail) }));
