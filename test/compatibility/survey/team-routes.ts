// Calls the routes that release 0.3.0 added, as routes.ts does. Everything that it creates has the name `own`, and is deleted again.
import { GRAFANA_DASHBOARD } from '../../support/grafana-dashboards.ts';
import { json } from '../program.ts';
import type { Names } from './names.ts';
import { type Call, HOST } from './routes.ts';

export async function surveyRouting(call: Call, own: string, webhook: string): Promise<void> {
  const receiver = `/api/v1/alerts/receivers/{name=${own}}`;
  const match = { matchers: ['team="none"'] };
  await call(`PUT ${receiver}#matchers`, { url: `${webhook}/test`, match, fallback: true, logLines: true });
  await call(`GET ${receiver}`);
  await call(`DELETE ${receiver}`);
  const { id } = await call('POST /api/v1/silences#matchers', { ...match, for: '1h' });
  await call(`GET /api/v1/silences/{id=${id}}`);
  await call(`DELETE /api/v1/silences/{id=${id}}`);
  await call('POST /api/v1/dashboards/translate', { grafana: GRAFANA_DASHBOARD });
  await call('POST /api/v1/cluster/accept-loss', { broker: 'broker-1' });
}

export async function surveyJobs(call: Call, own: string, webhook: string): Promise<void> {
  const check = `/api/v1/checks/{name=${own}}`;
  const expect = { status: '200-399', absent: 'error' };
  await call(`PUT ${check}#probe`, { url: `${webhook}/check`, method: 'PUT', body: 'a', expect, paused: true });
  await call(`DELETE ${check}`);
  await call(`PUT ${check}#cron`, { cron: '0 3 * * *', zone: 'Europe/Berlin', grace: '2h' });
  const { pingUrl } = await call(`POST ${check}/ping-url`, {});
  const secret = `/ping/{name=${own}}/{secret=${String(pingUrl).split('/').at(-1)}}`;
  for (const path of [`${check}/ping`, `${check}/ping/{result=0}`, secret, `${secret}/{result=0}`]) {
    await call(`GET ${path}`);
    await call(`POST ${path}`, {});
  }
  await call(`GET ${check}#cron`);
  await call(`DELETE ${check}`);
}

export async function surveyStatusPages(call: Call, own: string): Promise<void> {
  const page = `/api/v1/status-pages/{name=${own}}`;
  await call(`PUT ${page}`, { title: 'Shop', checks: { Site: 'site' }, version: 0 });
  const { id } = await call(`POST ${page}/notes`, { text: 'slow', kind: 'incident', start: Date.now() - 1000 });
  await call(`POST ${page}/notes/{id=${id}}/end`, {});
  await call(`GET ${page}`);
  await call('GET /api/v1/status-pages');
  for (const file of ['', '/status.json', '/badge.svg']) await call(`GET /status/{name=${own}}${file}`);
  await call(`DELETE ${page}/notes/{id=${id}}`);
  await call(`DELETE ${page}`);
}

export async function surveyPeople(call: Call, own: string, webhook: string): Promise<void> {
  const bound = await call('POST /api/v1/tokens#bound', { role: 'agent', labels: { region: 'eu' }, expires: '1d' });
  await call('POST /api/v1/tokens/used', { ids: [bound['id']] });
  const link = await call('POST /api/v1/logins/links', { role: 'operator', name: own, expires: '1d' });
  await call('GET /api/v1/tokens#people');
  await call('POST /api/v1/logins/redeem', { code: String(link['path']).split('#')[1] });
  await call('POST /api/v1/logins/end', {});
  await call('POST /login-link', new URLSearchParams({ code: 'wrong' }));
  await call(`DELETE /api/v1/tokens/{id=${bound['id']}}`);

  const roles = { ops: 'operator' };
  const provider = { issuer: webhook, clientId: own, clientSecret: 's', groupsClaim: 'roles', scopes: ['email'] };
  const ways = {
    provider: { ...provider, roles, clientAuth: 'post', expires: '1h' },
    proxy: { roles, maxRole: 'admin' },
  };
  for (const [way, body] of Object.entries(ways)) {
    await call(`PUT /api/v1/login/${way}`, body);
    await call(`GET /api/v1/login/${way}`);
    await call(`DELETE /api/v1/login/${way}`);
  }
  for (const path of ['/login/options', '/api/v1/login/options']) await call(`GET ${path}`);
  // Nobody logs in to a cluster without certificates. The OpenAPI document has the fields of a success.
  const redirectUri = `${webhook}/login/done`;
  await call('GET /login/start?next=/hosts');
  await call('GET /login/done?code=a&state=b');
  await call('POST /api/v1/login/start#error', { redirectUri });
  await call('POST /api/v1/login/done#error', { redirectUri, verifier: 'a', query: 'code=a' });
  await call('POST /api/v1/login/headers#error', { user: own, groups: ['ops'] });
}

/** The tools of assistants, with their parameters. */
export async function surveyMcp(call: Call, dashboard: string, names: Names): Promise<void> {
  const message = (method: string, params: object) => ({ jsonrpc: '2.0', id: 1, method, params });
  const clientInfo = { name: HOST, version: '1' };
  await call('POST /mcp', message('initialize', { protocolVersion: '2025-06-18', capabilities: {}, clientInfo }));
  type Tool = { name: string; inputSchema: { properties?: Record<string, { type?: string }> } };
  const { result } = await json<{ result: { tools: Tool[] } }>(`${dashboard}/mcp`, 'POST', message('tools/list', {}));
  for (const { name, inputSchema } of result.tools) {
    const parameters = Object.entries(inputSchema.properties ?? {}).map(
      ([key, { type }]) => `${name}(${key}): ${type}`,
    );
    names.add('tools of MCP', [name, ...parameters]);
  }
}
