// Finds the address of the API server and the login: in a kubeconfig, or where Kubernetes puts them for a pod.
import { invalidArgument } from '../../base/errors.ts';
import { isHttp } from '../../base/net/http-url.ts';
import { joinAddress } from '../scrape-targets/found-targets.ts';
import type { HttpSettings, Secret } from '../scrape-targets/http-settings.ts';
import { type Json, objectOf, objectsOf, textOf } from '../../base/text/loose-json.ts';

export const ACCOUNT_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount';

export interface Server {
  readonly url: string;
  readonly http: HttpSettings;
}

/** @param base the settings without a login. @throws VedetteError INVALID_ARGUMENT */
export function serverOfPod(environment: Readonly<Record<string, string | undefined>>, base: HttpSettings): Server {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '443' } = environment;
  if (host === '')
    throw invalidArgument(
      'api_server',
      'KUBERNETES_SERVICE_HOST is not set; outside a pod, give a kubeconfig (docs/scraping.md)',
    );
  const inAccount = (name: string) => ({ text: '', file: `${ACCOUNT_DIRECTORY}/${name}` });
  const authorization = { type: 'Bearer', credentials: inAccount('token') };
  return { url: `https://${joinAddress(host, port)}`, http: { ...base, ca: inAccount('ca.crt'), authorization } };
}

/** Reads the current context. No message quotes a secret. @throws VedetteError INVALID_ARGUMENT */
export function serverOfKubeconfig(
  path: string,
  content: unknown,
  base: HttpSettings,
  locate: (path: string) => string,
): Server {
  const wrong = (message: string) => invalidArgument('kubeconfig_file', `${path}: ${message}`);
  function named(kind: string, name: unknown): Json {
    const entry = objectsOf(objectOf(content)[`${kind}s`]).find((one) => one['name'] === name);
    if (entry === undefined) throw wrong(`it has no ${kind} with the name ${JSON.stringify(textOf(name))}`);
    return objectOf(entry[kind]);
  }
  function secret(of: Json, name: string): Secret {
    const [data, file] = [textOf(of[`${name}-data`]), textOf(of[name])];
    try {
      return { text: atob(data), file: data === '' && file !== '' ? locate(file) : '' };
    } catch {
      throw wrong(`${name}-data is not base64`);
    }
  }
  const current = objectOf(content)['current-context'];
  if (!current) throw wrong('it has no current-context; choose one with "kubectl config use-context"');
  const context = named('context', current);
  const [cluster, user] = [named('cluster', context['cluster']), context['user'] ? named('user', context['user']) : {}];
  const unsupported = ['exec', 'auth-provider', 'username', 'as'].find((name) => user[name]);
  if (unsupported !== undefined)
    throw wrong(`${unsupported} is not supported; give the user a token, a tokenFile or a client certificate`);
  const [url, text, file] = [textOf(cluster['server']), textOf(user['token']), textOf(user['tokenFile'])];
  if (!isHttp(url)) throw wrong('server must begin with http:// or https://');
  const proxy = textOf(cluster['proxy-url']);
  if (proxy !== '' && !isHttp(proxy)) throw wrong('proxy-url is supported only with http:// or https://');
  const http = {
    ...{ ...base, proxy, ca: secret(cluster, 'certificate-authority'), serverName: textOf(cluster['tls-server-name']) },
    ...{ cert: secret(user, 'client-certificate'), key: secret(user, 'client-key') },
    insecure: textOf(cluster['insecure-skip-tls-verify']) === 'true',
    authorization: text + file === '' ? null : { type: 'Bearer', credentials: { text, file: file && locate(file) } },
  };
  return { url, http };
}
