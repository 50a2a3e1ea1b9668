// `vedette prometheus check compose.yaml`: finds the files of a stack on this host, checks them, and makes the override.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { nodeConfigFiles } from '../../actors/transports/scrape-world.ts';
import { describeError, invalidArgument } from '../../core/base/errors.ts';
import { listOf, textOf } from '../../core/base/text/loose-json.ts';
import { countText } from '../../core/base/text/units.ts';
import { knownZone } from '../manage/alerts/alertmanager-file.ts';
import { unroutedInFile } from '../manage/alerts/unrouted.ts';
import type { Values } from '../common/flags.ts';
import { isWithin, mountAt, mountedFiles, realPath } from '../common/files/mounts.ts';
import { readDashboards } from '../manage/dashboards/dashboard-files.ts';
import { examine, type Examined, type Remark, word } from '../prometheus/examine.ts';
import { rulesAbout } from '../prometheus/own-series.ts';
import { portFlags, type Stack } from './clients.ts';
import { clientsOfAlertmanager, remarkOnDependents } from './dependents.ts';
import { readAlertmanager } from './stack-files.ts';
import { dashboardFolders, dashboardsBelow, provisioningOf } from './grafana-files.ts';
import { addressesOf, configOf, OLD_ADDRESS, overrideText, pathOf, userOf, versionOf } from './override.ts';
import {
  flagOf,
  isOff,
  isOurs,
  networksOf,
  type Project,
  readProject,
  type Service,
  servicesOf,
  variableOf,
} from './project.ts';
import { remarkOnBehaviour } from './prometheus-flags.ts';
import { createSharing, isSingleFile, mountsFor } from './sharing.ts';

interface SharingStack extends Stack {
  readonly sharing: ReturnType<typeof createSharing>;
}

function zoneOf(service: Service): string {
  const file = service.mounts.find(({ target }) => target === '/etc/localtime')?.source;
  const named = variableOf(service, 'TZ') || (file ?? 'UTC');
  return knownZone(named === '/etc/localtime' ? undefined : named.replace(/^.*zoneinfo\/|^:/, ''));
}

/** Returns no flags unless vedette can send every notification that Alertmanager would. */
function alertmanagerFlags(stack: SharingStack, { config, rules = [] }: Partial<Examined>): string[] {
  const { project, prometheus, sharing, viewOf, remark } = stack;
  const [service] = servicesOf(project, 'alertmanager');
  const wasRead = isOurs(project.override) && readFileSync(project.override, 'utf8').includes('--alertmanager-config');
  if (service === undefined && wasRead)
    throw invalidArgument(
      'words',
      `${project.override} reads the file of an Alertmanager that is gone, and a new override would end all notifications. Keep that service with "scale: 0"`,
    );
  if (service === undefined) return [];
  const path = configOf(service, 'alertmanager');
  const view = viewOf(service);
  const zone = zoneOf(service);
  const file = readAlertmanager(path, view, zone);
  const { problems, ignored, alertmanager } = file;
  // A receiver that is lost here may still reach somebody through Alertmanager.
  if (config && alertmanager?.losses.length === 0)
    for (const warning of unroutedInFile(file, config.externalLabels)) remark('note', service, warning);
  const isPrivate = problems.length === 0 && (statSync(realPath(view, path)).mode & 0o004) === 0;
  const [reason] = [
    ...(existsSync(realPath(view, path)) ? problems : [`no mount has ${path}`]),
    ...(alertmanager?.losses ?? ignored),
    ...(isPrivate && userOf(service) !== userOf(prometheus) ? [`${path} is only for its user`] : []),
    ...networksOf(service)
      .filter((name) => !networksOf(prometheus).includes(name))
      .map((name) => `${prometheus.name} is not in its network ${name}`),
    ...listOf(service.json['extra_hosts'])
      .filter((host) => !listOf(prometheus.json['extra_hosts']).includes(host))
      .map((host) => `${prometheus.name} lacks its extra host ${textOf(host)}`),
  ];
  if (reason !== undefined && isOff(service))
    throw invalidArgument('words', `${service.name} has "scale: 0", but vedette cannot notify in its place: ${reason}`);
  const clients = clientsOfAlertmanager(stack, service).join(', ');
  if (clients !== '' && isOff(service))
    remark('unsupported', service, `is switched off, but must stay, for ${clients}`);
  else if (reason !== undefined || clients !== '') {
    const sent = `vedette sends it the alerts, as Prometheus did${reason === undefined ? '' : `, because ${reason}`}`;
    remark('note', service, `must stay${clients && `, for ${clients}`}. ${sent}`);
    if (file.inhibitions.size > 0)
      remark(
        'note',
        service,
        'built-in alerts can be sources of its inhibit_rules. The matcher alertname!~"[a-z]+-.+" excludes them',
      );
    return [];
  }
  for (const text of rulesAbout('alertmanager', rules)) remark(isOff(service) ? 'unsupported' : 'note', service, text);
  remark(
    'note',
    service,
    `gets no more alerts from ${prometheus.name}: vedette notifies as ${path} says, also of its built-in alerts. Enter the silences again`,
  );
  const storage = pathOf(service, 'alertmanager', 'storage.path', '.');
  const mounts = service.mounts.filter(({ target }) => isWithin(target, path) || !isWithin(target, storage));
  const zoneFlags = zone === 'UTC' && zoneOf(prometheus) === zone ? [] : [`--alertmanager-zone=${zone}`];
  return [`--alertmanager-config=${path}`, ...zoneFlags, ...sharing.flags('alertmanager-mount', mounts)];
}

function grafanaFlags({ project, sharing, viewOf, remark }: SharingStack): string[] {
  const [service] = servicesOf(project, 'grafana');
  if (service === undefined) return [];
  const folder = provisioningOf(service);
  const view = viewOf(service);
  try {
    const folders = dashboardFolders(view, folder);
    const files = folders.flatMap((one) => dashboardsBelow(view, one)).map((path) => realPath(view, path));
    const { dashboards, problems } = readDashboards([...new Set(files)], () => {});
    for (const problem of problems) remark('unsupported', service, problem);
    const sum = (field: 'drawn' | 'panels') => dashboards.reduce((count, one) => count + one[field], 0);
    const drawn = `vedette draws ${sum('drawn')} of ${countText(sum('panels'), 'panel')}`;
    remark(
      'note',
      service,
      dashboards.length === 0
        ? 'has no provisioned dashboard on this host'
        : `provisions ${countText(dashboards.length, 'dashboard')}, and ${drawn}`,
    );
    if (folders.length === 0) return [];
    const mounts = [join(folder, 'dashboards'), ...folders].flatMap((path) => mountsFor(service.mounts, path));
    return [`--grafana-provisioning=${folder}`, ...sharing.flags('grafana-mount', mounts)];
  } catch (error) {
    remark('unsupported', service, `its dashboards are not read: ${describeError(error)}`);
    return [];
  }
}

function remarkOnPrometheus({ project, prometheus, remark }: Stack): void {
  remark('note', prometheus, `people log in at ${addressesOf(project, prometheus).url}`);
  const files = [...project.files, project.override]
    .map((path) => relative(project.home, path))
    .join(project.separator ?? ':');
  if (!project.isFound)
    remark(
      'note',
      prometheus,
      `without -f, Compose brings Prometheus back. To prevent that, put COMPOSE_FILE=${files} into .env`,
    );
  if (flagOf(prometheus, 'web.config.file') !== undefined)
    remark(
      'unsupported',
      prometheus,
      'the users and certificates of --web.config.file are not taken over. Give its clients a token (docs/grafana.md)',
    );
  if (/^(?:.*\/)?(?:ba|a)?sh$|\.sh$/.test(prometheus.words[0] ?? ''))
    remark(
      'unsupported',
      prometheus,
      'its script no longer runs. If that writes the configuration, let another service do it, in a volume',
    );
}

function choosePrometheus(project: Project, wanted: string | undefined): Service {
  const found =
    wanted === undefined ? servicesOf(project, 'prometheus') : project.services.filter(({ name }) => name === wanted);
  const [first] = found;
  if (first !== undefined && (found.length === 1 || first.name === 'prometheus')) return first;
  const names = (found.length > 0 ? found : project.services).map(({ name }) => name).join(', ');
  throw invalidArgument('compose-service', `name the service of Prometheus with --compose-service: one of ${names}`);
}

function commandsFor({ project, prometheus: { name, json } }: Stack, again: string | null): string[] {
  const naming = (flag: string, paths: readonly string[]) =>
    paths.map((path) => `${flag} ${word(relative('.', path))}`);
  const files = project.isFound
    ? []
    : [...naming('--env-file', project.envFiles), ...naming('-f', [...project.files, project.override])];
  const profile = listOf(json['profiles'])
    .slice(0, 1)
    .map((one) => `--profile ${word(textOf(one))}`);
  const compose = ['docker compose', ...files, ...profile].join(' ');
  return [
    ...(again === null ? [] : [again]),
    ...(project.isFound && project.home !== process.cwd() ? [`cd ${word(project.home)}`] : []),
    `${compose} up -d`,
    `${compose} exec ${name} vedette tokens create --role admin`,
    `${compose} up -d ${name}-old`,
    `${compose} exec ${name} vedette prometheus import http://${OLD_ADDRESS}`,
    `${compose} rm -sf ${name}-old`,
  ];
}

/** @param empty a folder for the files that the Compose file has itself. It also stands for all that only an image or a volume has. */
async function checkStack(values: Values, paths: readonly string[], empty: string) {
  const project = readProject(paths);
  const prometheus = choosePrometheus(project, values.optional('compose-service'));
  const remarks: Remark[] = [];
  const stack: SharingStack = {
    project,
    prometheus,
    sharing: createSharing(project.directory, prometheus.mounts),
    remark: (kind, { name }, message) => remarks.push({ kind, file: '', line: 0, message: `${name}: ${message}` }),
    viewOf: ({ name, mounts }) => [
      { target: '/', source: join(empty, name) },
      // The authorities of the image.
      { target: '/etc/ssl/certs', source: '/etc/ssl/certs' },
      ...mounts.map(({ kind, source, target, text }) => {
        if (kind === 'bind' || kind === 'copy') return { source, target };
        const path = join(empty, name, target);
        if (text !== undefined) mkdirSync(dirname(path), { recursive: true });
        if (text !== undefined) writeFileSync(path, text);
        return { source: path, target };
      }),
    ],
  };
  const path = configOf(prometheus, 'prometheus');
  const mounts = stack.viewOf(prometheus);
  const isHidden = (file: string): boolean => {
    const { kind = 'bind', text } = mountAt(prometheus.mounts, file) ?? {};
    return kind !== 'bind' && kind !== 'copy' && text === undefined;
  };
  if (!isHidden(path) && !existsSync(realPath(mounts, path)))
    throw invalidArgument(
      'words',
      `${prometheus.name} reads ${path}, but none of its mounts has that file. Mount it, and run this again`,
    );
  const file = { path, version: versionOf(prometheus), environment: {}, files: mountedFiles(mounts, nodeConfigFiles) };
  if (isHidden(path))
    stack.remark('unchecked', prometheus, `only its container has ${path}. Copy that file out, and check it`);
  const examined: Partial<Examined> = isHidden(path) ? {} : await examine(file, { mounts, isHidden });
  remarkOnPrometheus(stack);
  remarkOnBehaviour(stack);
  remarkOnDependents(stack);
  const retention = examined.config?.retention ?? {};
  if (Object.keys(retention).length > 0) stack.remark('note', prometheus, 'the override has the retention of its file');
  const opened = portFlags(stack);
  const moved = prometheus.mounts.filter((mount) => mount.kind === 'copy' || isSingleFile(mount));
  const flags = [
    `--scrape-config=${path}`,
    ...stack.sharing.flags('scrape-mount', moved),
    ...alertmanagerFlags(stack, examined),
    ...grafanaFlags(stack),
    ...opened,
  ];
  for (const note of stack.sharing.notes()) stack.remark('note', prometheus, note);
  const text = overrideText(project, prometheus, {
    image: values.text('image'),
    retention,
    flags,
    shared: stack.sharing.fields(),
  });
  const writes = values.switch('write');
  if (writes && existsSync(project.override) && !isOurs(project.override))
    throw invalidArgument(
      'write',
      `--write would replace ${project.override}, which it has not written. Move that file away`,
    );
  if (writes) writeFileSync(project.override, text);
  const again = [
    'vedette prometheus check --write',
    ...paths.map(word),
    ...(prometheus.name === 'prometheus' ? [] : ['--compose-service', prometheus.name]),
    ...(values.text('image') === 'vedette' ? [] : ['--image', word(values.text('image'))]),
  ];
  const shown = (message: string) => message.replaceAll(new RegExp(`${empty}/[^/]+`, 'g'), '');
  // The remarks about rules have their paths on this host already.
  const onHost = ({ file: named }: Remark) =>
    shown(named === '' || examined.ruleFiles?.includes(named) ? named : realPath(mounts, named));
  return {
    jobs: examined.jobs ?? [],
    ruleFiles: (examined.ruleFiles ?? []).map(shown),
    unread: examined.unread ?? [],
    withoutAlertmanager: [],
    remarks: [...(examined.remarks ?? []), ...remarks].map((one) => ({
      ...one,
      file: onHost(one),
      message: shown(one.message),
    })),
    commands: commandsFor(stack, writes ? null : again.join(' ')),
    override: { path: project.override, text, isWritten: writes },
  };
}

export async function checkCompose(values: Values, paths: readonly string[]): Promise<Examined> {
  const empty = mkdtempSync(join(tmpdir(), 'vedette-compose-'));
  try {
    return await checkStack(values, paths, empty);
  } finally {
    rmSync(empty, { recursive: true });
  }
}
