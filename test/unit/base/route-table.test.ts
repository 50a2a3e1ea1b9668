// level: slow
// The table of routes: what it refuses, its errors for wrong bodies, and the OpenAPI document that is made from it.
import { spawnSync } from 'node:child_process';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { checkBody } from '../../../src/actors/base/api/check-body.ts';
import { openApiOf } from '../../../src/actors/base/api/openapi.ts';
import { route } from '../../../src/actors/base/api/route.ts';
import { withOpenApi } from '../../../src/actors/base/api/served-routes.ts';
import type { SchemaName } from '../../../src/actors/base/api/table/json.ts';
import { entryOf, features, routeKeys } from '../../../src/actors/base/api/table/routes.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';

const test = suite('the table of routes');

test('a server does not start with a route that the table does not give it', () => {
  const unlisted = { method: 'GET', path: '/api/v1/new', access: 'viewer', handle: () => ({}) } as const;
  assert.throws(() => withOpenApi('broker', '1', [unlisted]), /no route GET \/api\/v1\/new for a broker/);
  const session = route('GET /api/v1/session', () => ({ token: null }));
  assert.throws(() => withOpenApi('broker', '1', [session]), /no route GET \/api\/v1\/session for a broker/);
  assert.is(withOpenApi('dashboard', '1', [session]).length, 2);
});

// `npm run types` fails if one of these handlers compiles.
const withExtraField = { ring: { version: 1, shards: [{ id: 0, replicas: [], extra: 1 }] } };
// @ts-expect-error a field is missing
route('GET /api/v1/version', () => ({ version: '1' }));
// @ts-expect-error a field has another type
route('GET /api/v1/version', async () => ({ version: 1, nowMs: 1 }));
// @ts-expect-error a field is not in the schema
route('GET /api/v1/cluster/ring', () => withExtraField.ring);

test('no route is listed twice, and each describes the names in its path', () => {
  assert.equal(Object.values(features).flatMap(Object.keys), routeKeys);
  for (const key of routeKeys)
    assert.equal(Object.keys(entryOf(key).params ?? {}), key.match(/(?<=\{)\w+/g) ?? [], key);
});

const WRONG_BODIES: readonly (readonly [SchemaName, body: unknown, field: string, message: string])[] = [
  ['NewToken', [], 'body', 'the body must be a JSON object'],
  ['NewToken', {}, 'role', 'role is missing; it must be one of viewer, agent, admin, dashboard'],
  ['NewToken', { rol: 'agent' }, 'rol', 'rol is not a known field; did you mean role?'],
  ['NewToken', { role: 'agent', hosts: 'a' }, 'hosts', 'hosts is "a"; it must be a list'],
  ['NewToken', { role: 'agent', hosts: ['a', ''] }, 'hosts', 'hosts[1] is ""; it must be a string that is not empty'],
  ['NewToken', { role: 'agent', hosts: Array(201).fill('a') }, 'hosts', '…; it must be at most 200 items long'],
  ['NewToken', { role: 'admin', hosts: ['a'] }, 'hosts', 'hosts is ["a"]; it must be left out, because only tokens'],
  // A stored token with this name would not be valid.
  ['NewToken', { role: 'admin', name: '🐳'.repeat(51) }, 'name', 'it must be a text of at most 100 characters'],
  ['NewNode', { id: 'b4', grpc: 7 }, 'grpc', 'grpc is 7; it must be a string'],
  ['NewConfig', { version: -1, config: {} }, 'version', 'version is -1; it must be the number that GET returned'],
  ['NewConfig', { version: 1 }, 'config', 'config is missing; it must be an object'],
  ['BrokerFault', { forMs: 1, memoryBytes: -1 }, 'memoryBytes', 'memoryBytes is -1; it must be at least 0'],
  ['BrokerFault', { forMs: 1, disk: { kind: 'wet' } }, 'disk', 'disk.kind is "wet"; it must be one of slow, hang,'],
  ['BrokerFault', { forMs: 1, clock: {} }, 'clock', 'clock.skewMs is missing; it must be a number'],
];

test('the error for a wrong body names the field, the value, and what would be right', async () => {
  for (const [name, body, field, message] of WRONG_BODIES) {
    const error: unknown = await checkBody(name, body).catch((thrown: unknown) => thrown);
    assert.ok(error instanceof VedetteError, message);
    assert.match(error.message, message, error.message);
    assert.equal([error.code, error.field], ['INVALID_ARGUMENT', field]);
  }
});

test('in the OpenAPI documents, every reference leads somewhere, and every operation has its own name', () => {
  for (const server of ['broker', 'dashboard'] as const) {
    const document = openApiOf(server, '1');
    const text = JSON.stringify(document);
    const targets = [...text.matchAll(/"\$ref":"#\/([^"]+)"/g)].map(([, path = '']) => path);
    const names = text.match(/"operationId":"\w+"/g) ?? [];
    assert.ok(targets.length > 100 && names.length > 50);
    for (const path of targets) {
      const target = path.split('/').reduce<object>((node, name) => Reflect.get(node, name) ?? {}, document);
      assert.ok(Object.keys(target).length > 0, path);
    }
    assert.is(new Set(names).size, names.length);
  }
});

test('agents, and brokers until they need a schema, do not load zod', () => {
  const refuseZod = `export const resolve = (name, context, next) => (name === 'zod' ? Promise.reject(new Error('zod for ' + context.parentURL)) : next(name));`;
  const program = `
    (await import('node:module')).register(${JSON.stringify(`data:text/javascript,${encodeURIComponent(refuseZod)}`)});
    for (const file of ['cli/run/agent/agent', 'cli/run/broker/broker', 'actors/base/api/common-routes']) await import('./dist/src/' + file + '.js');`;
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' });
  assert.is(status, 0, stderr);
});

test.run();
