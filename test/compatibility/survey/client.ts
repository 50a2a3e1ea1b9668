// Imports `vedette/client` as a program does, calls each of its methods, and notes the exports and the fields of the results.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { filter, firstValueFrom, type Observable, timeout } from 'rxjs';
import { fieldsOf, type Names } from './names.ts';
import { HOST, METRIC } from './routes.ts';

type Entry = typeof import('../../../src/client/node.ts');
const SUBJECT = 'vedette/client';
/** These are only for the pages. */
const NOT_PROMISED = ['keepOpen'];

/** The names that a file of declarations exports, also those of types. */
function declaredIn(file: string): string[] {
  const text = readFileSync(file, 'utf8');
  const all = (pattern: RegExp) => [...text.matchAll(pattern)].map(([, found = '']) => found);
  return [
    ...all(/^export (?:declare )?(?:function|const|class|interface|type) (\w+)/gm),
    ...all(/^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => list.match(/\w+(?=\s*(?:,|$))/g) ?? []),
    ...all(/^export \* from '(.*)\.ts'/gm).flatMap((path) => declaredIn(join(dirname(file), `${path}.d.ts`))),
  ];
}

const importFile = async (path: string) => (await import(pathToFileURL(path).href)) as Entry;
const kindsIn = (object: object) => Object.entries(object).map(([name, value]) => `${name}: ${typeof value}`);

export async function surveyClient(checkout: string, dashboard: string, names: Names): Promise<void> {
  const manifest = join(checkout, 'package.json');
  type Exports = Record<string, Record<'types' | 'browser', string>>;
  const { exports } = JSON.parse(readFileSync(manifest, 'utf8')) as { exports: Exports };
  const { types = '', browser = '' } = exports['./client'] ?? {};
  const entry = await importFile(createRequire(manifest).resolve(SUBJECT));
  names.add(`${SUBJECT} in Node.js`, kindsIn(entry));
  names.add(`${SUBJECT} in browsers`, kindsIn(await importFile(join(checkout, browser))));
  names.add(`${SUBJECT} in TypeScript`, declaredIn(join(checkout, types)));

  for (const transport of ['websocket', 'pull'] as const) {
    const client = entry.connect(dashboard, { transport, token: undefined, ca: undefined });
    const methods = kindsIn(client).filter((method) => !NOT_PROMISED.some((name) => method.startsWith(`${name}:`)));
    names.add(`${SUBJECT} connect()`, methods);
    const calls = { ...subscriptionsOf(entry, client), ...(transport === 'pull' ? {} : queriesOf(entry, client)) };
    for (const [name, call] of Object.entries(calls)) {
      const subject = `${SUBJECT} ${name}${transport === 'pull' ? ' #pull' : ''}`;
      try {
        names.add(subject, fieldsOf(await call()));
      } catch (error) {
        names.fail(subject, String(error));
      }
    }
    client.close();
  }
}

type Client = ReturnType<Entry['connect']>;
type Calls = Record<string, () => Promise<unknown>>;
const SELECTION = { metric: METRIC, fn: 'max', hosts: ['web-*'], labels: { region: 'eu' } };
const PROMQL = 'system_memory_utilization_ratio';
const RANKING = { k: 3, order: 'asc', other: true } as const;

function queriesOf({ ApiError, isTransient }: Entry, client: Client): Calls {
  const range = { start: '-5m', end: new Date(), signal: AbortSignal.timeout(60_000) };
  return {
    'hosts()': () => client.hosts(),
    'rows()': () => client.rows(HOST, { metrics: [METRIC], ...range, step: '10s', fn: 'max' }),
    'aggregate()': () => client.aggregate({ ...SELECTION, ...range, by: 'region', step: 10_000 }),
    'topK()': () => client.topK({ ...SELECTION, ...RANKING, ...range }),
    'promql()': () => client.promql(PROMQL, { time: Date.now() }),
    'promqlRange()': () => client.promqlRange(PROMQL, { ...range, step: '1s' }),
    'watchTransitions()': () =>
      firstValueFrom(
        client
          .watchTransitions({ machines: ['broker-1/broker'], backfillMs: 600_000, onProblem() {} })
          .pipe(timeout(30_000)),
      ),
    'request()': () => client.request('GET /api/v1/hosts/{id}', { params: { id: HOST } }),
    ApiError: () =>
      client.request('GET /api/v1/topk', { query: { metric: METRIC, k: -1 } }).catch((error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
        return { code: error.code, field: error.field, message: error.message, isTransient: isTransient(error) };
      }),
  };
}

function subscriptionsOf({ samplesOf }: Entry, client: Client): Calls {
  const first = <T>(values: Observable<T>, isMeant: (value: T) => boolean = () => true) =>
    firstValueFrom(values.pipe(filter(isMeant), timeout(30_000)));
  const repeated = { ...SELECTION, windowMs: 60_000, everyMs: 1000 };
  return {
    async 'subscribe()'() {
      const options = { hosts: [HOST], metrics: [METRIC], backfillMs: 60_000, events: false, cursor: undefined };
      const update = await first(client.subscribe({ ...options, delivery: 'every' }), ({ rows }) => rows.length > 0);
      return { ...update, '(samplesOf)': samplesOf(update), '(value)': update.rows[0]?.value(0, 0) };
    },
    'watchTopK()': () => first(client.watchTopK({ ...repeated, ...RANKING })),
    'watchAggregate()': () => first(client.watchAggregate({ ...repeated, by: ['region'], stepMs: 10_000 })),
    async 'subscribe() #labels'() {
      const options = { metrics: [METRIC], labels: { region: 'eu' }, backfillMs: 60_000, warnings: false };
      return first(client.subscribe(options), ({ rows }) => rows.length > 0);
    },
    'watchPromql()': () => first(client.watchPromql(PROMQL, { everyMs: 1000, onProblem() {} })),
    'watchPromql() #range': () =>
      first(client.watchPromql(PROMQL, { windowMs: 60_000, stepMs: 1000, alignMs: 1000, largest: 1 })),
    'watchAlerts()': () => first(client.watchAlerts({ everyMs: 1000, repeats: true })),
    async status() {
      const subscription = client.subscribe().subscribe();
      return first(client.status, ({ state }) => state === 'live').finally(() => subscription.unsubscribe());
    },
  };
}
