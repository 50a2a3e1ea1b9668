// Reads an item of `kubernetes_sd_configs`. The code that uses it is loaded only by agents that have one.
import { isHttp } from '../../base/net/http-url.ts';
import type { Fields } from '../scrape-targets/config-fields.ts';
import { type HttpSettings, type Locate, readHttpSettings } from '../scrape-targets/http-settings.ts';

const ROLES = ['node', 'pod', 'service', 'endpoints', 'endpointslice', 'ingress'] as const;
export type Role = (typeof ROLES)[number];

/** The other objects whose labels a target can get. */
const ATTACHMENTS = ['node', 'namespace', 'deployment', 'job', 'cronjob'] as const;

const SELECTABLE: Readonly<Partial<Record<Role, readonly Role[]>>> = {
  pod: ['pod', 'node'],
  endpoints: ['endpoints', 'pod', 'service'],
  endpointslice: ['endpointslice', 'pod', 'service'],
};

const CLIENT_FIELDS = [
  ...['basic_auth', 'authorization', 'bearer_token', 'bearer_token_file', 'oauth2', 'tls_config'],
  ...['proxy_url', 'proxy_from_environment', 'http_headers'],
];

/** Without `url` and `kubeconfig`, it is the API server of the cluster in which this process runs. */
export interface ServerSettings {
  readonly url: string;
  readonly kubeconfig: string;
  readonly http: HttpSettings;
}

export interface Selector {
  readonly label: string;
  readonly field: string;
}

/** The agents of a DaemonSet. Each leaves out the targets on the nodes of the others. */
export interface Neighbours {
  /** That of this agent. */
  readonly node: string;
  /** These two select the agents' pods. */
  readonly namespace: string;
  readonly label: string;
}

export interface KubernetesSettings {
  readonly kind: 'kubernetes';
  readonly role: Role;
  readonly server: ServerSettings;
  /** '' for all, and null for that of this process's pod. */
  readonly namespace: string | null;
  readonly selectors: Readonly<Record<string, Selector>>;
  readonly attached: readonly (typeof ATTACHMENTS)[number][];
  readonly near?: Neighbours | undefined;
}

export function readServer(fields: Fields, locate: Locate): ServerSettings {
  const [url, file] = [fields.text('api_server'), fields.text('kubeconfig_file')];
  if (url !== '' && !isHttp(url))
    fields.report('error', 'api_server', 'api_server must begin with http:// or https://');
  if (url !== '' && file !== '') fields.report('error', 'api_server', 'give either api_server or kubeconfig_file');
  if (url === '') fields.mention('error', CLIENT_FIELDS, 'needs api_server here; for the targets, give it to the job');
  const kubeconfig = file && locate(file, fields.placeOf('kubeconfig_file'));
  return { url, kubeconfig, http: readHttpSettings(fields, locate) };
}

export function readNamespaces(fields: Fields, field: string): string[] {
  const names = [...new Set(fields.texts(field))];
  const wrong = names.find((name) => !/^[a-z\d-]*$/.test(name));
  if (wrong !== undefined) {
    const message = `${field} has ${JSON.stringify(wrong)}; the name of a namespace has only a-z, 0-9 and -`;
    fields.report('error', field, message);
  }
  return names;
}

/** Returns a source for each namespace, so that a missing right in one costs no other. */
export function readKubernetes(
  fields: Fields,
  locate: Locate,
  environment: Readonly<Record<string, string | undefined>>,
): KubernetesSettings[] {
  fields.required('role');
  const [role, server] = [fields.choice('role', ROLES, 'pod'), readServer(fields, locate)];
  const selectors: Record<string, Selector> = {};
  let isComplete = true;
  for (const selector of fields.list('selectors')) {
    selector.required('role');
    const selected = selector.choice('role', SELECTABLE[role] ?? [role], role);
    if (selected in selectors)
      selector.report('error', 'role', `another selector has the role ${selected}; join them with a comma`);
    const field = selector.text('field').replace(/\$\{(\w+)\}/g, (_, name: string) => {
      const value = Object.hasOwn(environment, name) ? (environment[name] ?? '') : '';
      // An empty value would select other objects, such as the pods without a node.
      if (value === '')
        selector.report('unsupported', 'field', `the variable ${name} is not set, so this source is left out`);
      isComplete &&= value !== '';
      return value;
    });
    selectors[selected] = { label: selector.text('label'), field };
  }
  const [namespaces, attach] = [fields.map('namespaces'), fields.map('attach_metadata')];
  const attached = ATTACHMENTS.filter((name) => attach.flag(name));
  const hasOwn = namespaces.flag('own_namespace');
  if (hasOwn && server.url + server.kubeconfig !== '')
    namespaces.report('error', 'own_namespace', 'own_namespace does not go with api_server or kubeconfig_file');
  const names = [...readNamespaces(namespaces, 'names'), ...(hasOwn ? [null] : [])];
  const used = !isComplete ? [] : role === 'node' || names.length === 0 ? [''] : names;
  return used.map((namespace) => ({ kind: 'kubernetes', role, server, namespace, selectors, attached }));
}
