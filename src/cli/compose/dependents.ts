// Finds the services that need more than vedette gives in the place of Prometheus: its pages, its files, or an Alertmanager.
import { objectOf, objectsOf, textOf } from '../../core/base/text/loose-json.ts';
import { mountAt } from '../common/files/mounts.ts';
import { dataSourcesOf, hostsFor, pathsNamedBy, type Stack } from './clients.ts';
import { storageOf } from './override.ts';
import { DASHBOARD_PORT, DATA } from './places.ts';
import { flagOf, isOff, type Service, servicesOf, variableOf } from './project.ts';

/** The usual names of the host in a container. */
const GATEWAYS = ['host.docker.internal', 'host.containers.internal', '172.17.0.1'];
const TRUST = `The proxy must trust ${DATA}/certs/ca.crt for the name localhost (docs/proxy.md). Put its address into VEDETTE_DASHBOARD_URL`;

const isProxy = ({ image }: Service): boolean =>
  /nginx|caddy|traefik|proxy|httpd|envoy|cloudflared/.test(image.replace(/.*\//, ''));
const othersIn = ({ project, prometheus }: Stack): Service[] =>
  project.services.filter((one) => one !== prometheus && !isOff(one));

const usesPublishedPort = (stack: Stack, service: Service, server: Service): boolean =>
  objectsOf(server.json['ports']).some(
    ({ published }) => pathsNamedBy(stack, service, GATEWAYS, textOf(published)).length > 0,
  );

/** The services that send it alerts, or read them there. */
export function clientsOfAlertmanager(stack: Stack, server: Service): string[] {
  const port = flagOf(server, 'web.listen-address')?.replace(/.*:/, '') ?? '9093';
  const isClient = (service: Service): boolean =>
    pathsNamedBy(stack, service, hostsFor(stack, service, server), port, /\balertmanagers\b/).length > 0 ||
    usesPublishedPort(stack, service, server) ||
    dataSourcesOf(stack, service, 'alertmanager').some(({ url }) => textOf(url).includes(`:${port}`));
  const peers = servicesOf(stack.project, 'alertmanager');
  return othersIn(stack).flatMap((one) => (!peers.includes(one) && !isProxy(one) && isClient(one) ? one.name : []));
}

/** The settings of the service that would lead a proxy to the dashboard; '' if none leads to Prometheus. */
function proxySettings(service: Service): string {
  const labels = Object.entries(objectOf(service.json['labels']))
    .map(([name, value]) => `${name}=${textOf(value)}`)
    .join('\n');
  if (`${labels} ${variableOf(service, 'VIRTUAL_PORT')}`.includes(`${DASHBOARD_PORT}`)) return '';
  if (variableOf(service, 'VIRTUAL_HOST') !== '') return `VIRTUAL_PORT=${DASHBOARD_PORT} and VIRTUAL_PROTO=https`;
  if (/^caddy.*reverse_proxy=/m.test(labels))
    return `the label caddy.reverse_proxy={{upstreams https ${DASHBOARD_PORT}}}`;
  if (!/^traefik\./m.test(labels) || /^traefik\.enable=false/m.test(labels)) return '';
  const name = /^traefik\.http\.services\.([^.]+)/m.exec(labels)?.[1] ?? service.name;
  const fields = [`server.port=${DASHBOARD_PORT}`, 'server.scheme=https', 'serverstransport=TRANSPORT@file'];
  return `Traefik's labels ${fields.map((field) => `traefik.http.services.${name}.loadbalancer.${field}`).join(', ')}`;
}

export function remarkOnDependents(stack: Stack): void {
  const { prometheus, remark } = stack;
  const { name } = prometheus;
  const settings = proxySettings(prometheus);
  if (settings !== '')
    remark('unsupported', prometheus, `its proxy leads to a port without pages. Set ${settings}. ${TRUST}`);
  const data = mountAt(prometheus.mounts, storageOf(prometheus))?.source;
  for (const service of othersIn(stack)) {
    const say = (message: string) => remark('unsupported', service, message);
    const paths = pathsNamedBy(stack, service, undefined, undefined, isProxy(service) ? /./ : undefined);
    if (isProxy(service) && paths.some((path) => !path.includes('/api/')))
      say(`leads to a port of ${name} without pages. Lead it to https://${name}:${DASHBOARD_PORT}. ${TRUST}`);
    for (const path of new Set(paths))
      if (/\/api\/v1\/(?:read|admin)/.test(path)) say(`${name} will not answer ${path}`);
    if (usesPublishedPort(stack, service, prometheus))
      say(`uses the published port of ${name}, which will need HTTPS and a token (docs/grafana.md)`);
    if (data && service.mounts.some(({ source }) => source === data))
      say(`mounts the data of ${name}, which gets no new samples. Those are in the volume vedette (docs/backup.md)`);
  }
}
