// Reads the section `kubernetes` of --scrape-config, which Prometheus does not have. The Helm chart writes it.
import type { Fields } from '../../scrape-targets/config-fields.ts';
import type { SourceContext } from '../../scrape-targets/source-settings.ts';
import { type Neighbours, readNamespaces, readServer, type ServerSettings } from '../settings.ts';

export interface ClusterSettings {
  readonly server: ServerSettings;
  readonly hasMonitors: boolean;
  readonly hasAnnotatedServices: boolean;
  /** The monitors of these namespaces may use the Secrets and ConfigMaps beside them. */
  readonly secretNamespaces: readonly string[];
  /** The `token` and `ca.crt` that monitors of these namespaces get if they name those of a pod's account. */
  readonly account: { readonly directory: string; readonly namespaces: readonly string[] };
  readonly near: Neighbours | undefined;
  /** The jobs of the file that leave a target to any other job. */
  readonly fallbackJobs: readonly string[];
}

export function readClusterSettings(fields: Fields, { locate, environment }: SourceContext): ClusterSettings {
  const account = fields.map('account');
  const namespaces = readNamespaces(account, 'namespaces');
  const directory = namespaces.length > 0 ? account.required('directory') : account.text('directory');
  const agents = fields.map('agents');
  const node = environment['NODE_NAME'] ?? '';
  const near = fields.has('agents')
    ? { node, namespace: agents.required('namespace'), label: agents.required('label') }
    : undefined;
  if (near?.node === '') fields.report('error', 'agents', 'agents needs the variable NODE_NAME, which is not set');
  return {
    server: readServer(fields, locate),
    hasMonitors: fields.flag('monitors'),
    hasAnnotatedServices: fields.flag('annotated_services'),
    secretNamespaces: readNamespaces(fields, 'secret_namespaces'),
    account: { directory: directory && locate(directory, account.placeOf('directory')), namespaces },
    near,
    fallbackJobs: fields.texts('fallback_jobs'),
  };
}
