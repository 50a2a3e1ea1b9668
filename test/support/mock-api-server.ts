// An API server of Kubernetes in memory, behind the port `fetchPage`. test/kubernetes has tests with a real one.
import type { ConfigPorts } from '../../src/actors/agent/watch/scrape/config-ports.ts';
import { ACCOUNT_DIRECTORY } from '../../src/core/host/kubernetes/kubeconfig.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import { sleep } from '../../src/streams/time/sleep.ts';

export interface MockObject {
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly [field: string]: unknown };
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly [field: string]: unknown;
}

export const POD_ENVIRONMENT = { KUBERNETES_SERVICE_HOST: '10.96.0.1', KUBERNETES_SERVICE_PORT: '443' };
export const accountFiles = (): Record<string, string> => ({
  [`${ACCOUNT_DIRECTORY}/token`]: 'first\n',
  [`${ACCOUNT_DIRECTORY}/ca.crt`]: 'a certificate',
  [`${ACCOUNT_DIRECTORY}/namespace`]: 'shop',
});

const refusal = (status: number, message: string) =>
  Object.assign(new Error(`HTTP ${status}`), { status, body: JSON.stringify({ message }) });

function matches({ metadata, spec }: MockObject, namespace: string | undefined, fields: string | null): boolean {
  const [field, value] = fields?.split('=') ?? [];
  const isChosen = field === undefined || (field === 'metadata.name' ? metadata.name : spec?.['nodeName']) === value;
  return isChosen && (namespace === undefined || namespace === metadata.namespace);
}

export function createMockApiServer(clock: Clock) {
  const objects = new Map<string, { plural: string; object: MockObject }>();
  const events: { plural: string; type: string; object: MockObject }[] = [];
  const server = {
    token: 'first',
    /** Such as `watch pods`. */
    forbidden: new Set<string>(),
    /** The plurals of kinds that are not installed. */
    missing: new Set<string>(),
    isDown: false,
    /** Watches that began before this time get nothing more. */
    silentBefore: -1,
    /** Watches from an older version get 410. */
    oldest: 0,
    /** Such as `list pods`, with the URL. */
    requests: [] as { what: string; url: URL }[],
    count: (what: string) => server.requests.filter((request) => request.what === what).length,
    version: () => events.length + 1,
    put(plural: string, object: MockObject, type = 'MODIFIED'): void {
      const key = `${plural}/${object.metadata.namespace}/${object.metadata.name}`;
      if (type === 'DELETED') objects.delete(key);
      else objects.set(key, { plural, object });
      events.push({ plural, type, object });
    },
    remove: (plural: string, object: MockObject) => server.put(plural, object, 'DELETED'),
  };

  const fetchPage: ConfigPorts['fetchPage'] = async function* (text, signal, { headers, timeoutMs }) {
    const url = new URL(text);
    const [, namespace, plural = ''] = /(?:\/namespaces\/([^/]+))?\/(\w+)$/.exec(url.pathname) ?? [];
    const parameter = (name: string) => url.searchParams.get(name);
    const what = `${parameter('watch') === null ? 'list' : 'watch'} ${plural}`;
    const isWanted = (one: { plural: string; object: MockObject }) =>
      one.plural === plural && matches(one.object, namespace, parameter('fieldSelector'));
    server.requests.push({ what, url });
    if (server.isDown) throw new Error('connection refused');
    if (headers['authorization'] !== `Bearer ${server.token}`) throw refusal(401, 'Unauthorized');
    if (server.forbidden.has(what)) throw refusal(403, `${plural} is forbidden`);
    if (server.missing.has(plural)) throw refusal(404, 'page not found');
    if (what.startsWith('list')) {
      const [all, from] = [[...objects.values()].filter(isWanted), Number(parameter('continue'))];
      const to = from + Number(parameter('limit'));
      const metadata = { resourceVersion: String(server.version()), continue: to < all.length ? String(to) : '' };
      yield JSON.stringify({ metadata, items: all.slice(from, to).map(({ object }) => object) });
      return;
    }
    const [began, lifeMs] = [clock.monotonic(), 1_000 * Number(parameter('timeoutSeconds'))];
    for (let version = Number(parameter('resourceVersion')); ; await sleep(clock, 200)) {
      signal.throwIfAborted();
      if (server.isDown) throw new Error('the connection closed before the end of the page');
      if (clock.monotonic() - began >= timeoutMs) throw new Error('no complete response');
      if (began < server.silentBefore) continue;
      if (version < server.oldest) return yield '{"type":"ERROR","object":{"code":410,"message":"too old"}}\n';
      for (const { type, object } of events.slice(version - 1).flatMap((event) => {
        const metadata = { ...event.object.metadata, resourceVersion: String(++version) };
        return isWanted(event) ? { ...event, object: { ...event.object, metadata } } : [];
      })) {
        const line = `${JSON.stringify({ type, object })}\n`;
        yield* [line.slice(0, 20), line.slice(20)];
      }
      if (clock.monotonic() - began < lifeMs) continue;
      return yield `{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"${version}"}}}\n`;
    }
  };
  return Object.assign(server, { fetchPage });
}
