// Translates the login, the certificates and the proxy of a monitor's endpoint into those of a job.
//
// Invariants
//   1. A monitor gets only the Secrets and ConfigMaps of its own namespace, and only if the settings list that.
//   2. No path of a monitor is opened. It chooses its targets, so it could send any file to itself, such as the agent's token.
import { invalidArgument } from '../../../base/errors.ts';
import { type Json, objectOf } from '../../../base/text/loose-json.ts';
import { ACCOUNT_DIRECTORY } from '../kubeconfig.ts';
import type { ClusterSettings } from './settings.ts';
import { Spec } from './spec.ts';

export type StoreKind = 'secret' | 'configmap';

export interface AccessContext {
  readonly settings: ClusterSettings;
  /** That of the monitor. */
  readonly namespace: string;
  /** Returns the texts of an object in that namespace, or the reason why there are none. */
  readonly lookUp: (kind: StoreKind, name: string) => Json | string;
}

const refusal = (path: string, text: string): Error => invalidArgument(path, `${path} ${text}`);

/** Returns '' for a reference without a name. */
function referenced(reference: Spec, kind: StoreKind, { settings, namespace, lookUp }: AccessContext): string {
  const name = reference.text('name');
  const key = reference.text('key');
  // The operator demands an optional one, too.
  reference.get('optional');
  if (name === '') return '';
  const wrong = (text: string) =>
    refusal(
      reference.pathOf(),
      `names the ${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${JSON.stringify(name)}, ${text}`,
    );
  if (!/^[a-z\d.-]{1,253}$/.test(name)) throw wrong('but a name has only a-z, 0-9, . and -');
  if (!settings.secretNamespaces.includes(namespace))
    throw wrong(`but the chart's scrape.secretNamespaces does not list ${namespace}`);
  const texts = lookUp(kind, name);
  if (typeof texts === 'string') throw wrong(texts);
  const text = texts[key];
  if (typeof text !== 'string' || text === '') throw wrong(`which has nothing under the key ${JSON.stringify(key)}`);
  return text;
}

const secret = (spec: Spec, name: string, context: AccessContext): string =>
  referenced(spec.map(name), 'secret', context);

function secretOrConfigMap(spec: Spec, name: string, context: AccessContext): string {
  const choice = spec.map(name);
  return secret(choice, 'secret', context) || referenced(choice.map('configMap'), 'configmap', context);
}

/** Monitors name the account of Prometheus's pod to read the kubelet or the API server. They get one that can only read metrics. */
function accountFile(spec: Spec, name: string, file: string, { settings, namespace }: AccessContext): string {
  const path = spec.text(name);
  if (path === '') return '';
  if (file === '' || path !== `${ACCOUNT_DIRECTORY}/${file}`)
    throw refusal(spec.pathOf(name), `is ${JSON.stringify(path)}, but a monitor cannot name a file; use a Secret`);
  if (settings.account.namespaces.includes(namespace)) return `${settings.account.directory}/${file}`;
  throw refusal(
    spec.pathOf(name),
    `names a file of a service account, but the chart's scrape.tokenNamespaces does not list ${namespace}`,
  );
}

function connectionOf(spec: Spec, context: AccessContext): Json {
  const tls = spec.map('tlsConfig');
  const headers = Object.keys(objectOf(spec.get('proxyConnectHeader'))).map((name) => {
    const references = new Spec(spec.get('proxyConnectHeader'), spec.pathOf('proxyConnectHeader')).list(name);
    return [name, references.map((reference) => referenced(reference, 'secret', context))] as const;
  });
  return {
    ...spec.copy('proxyUrl', 'noProxy', 'proxyFromEnvironment'),
    proxy_connect_header: Object.fromEntries(headers),
    tls_config: {
      ...tls.copy('serverName', 'insecureSkipVerify', 'minVersion', 'maxVersion'),
      ca_file: accountFile(tls, 'caFile', 'ca.crt', context),
      cert_file: accountFile(tls, 'certFile', '', context),
      key_file: accountFile(tls, 'keyFile', '', context),
      ca: secretOrConfigMap(tls, 'ca', context),
      cert: secretOrConfigMap(tls, 'cert', context),
      key: secret(tls, 'keySecret', context),
    },
  };
}

const LOGINS: Readonly<Record<string, readonly [field: string, (spec: Spec, context: AccessContext) => Json]>> = {
  basicAuth: [
    'basic_auth',
    (spec, context) => ({ username: secret(spec, 'username', context), password: secret(spec, 'password', context) }),
  ],
  authorization: [
    'authorization',
    (spec, context) => ({ ...spec.copy('type'), credentials: secret(spec, 'credentials', context).trim() }),
  ],
  oauth2: [
    'oauth2',
    (spec, context) => ({
      ...spec.copy('tokenUrl', 'scopes', 'endpointParams'),
      ...connectionOf(spec, context),
      client_id: secretOrConfigMap(spec, 'clientId', context),
      client_secret: secret(spec, 'clientSecret', context),
    }),
  ],
};

/** @throws VedetteError INVALID_ARGUMENT */
export function accessOf(endpoint: Spec, context: AccessContext): Json {
  const logins = Object.entries(LOGINS).filter(([name]) => endpoint.has(name));
  return {
    ...connectionOf(endpoint, context),
    ...Object.fromEntries(logins.map(([name, [field, read]]) => [field, read(endpoint.map(name), context)])),
    bearer_token: secret(endpoint, 'bearerTokenSecret', context).trim(),
    bearer_token_file: accountFile(endpoint, 'bearerTokenFile', 'token', context),
  };
}
