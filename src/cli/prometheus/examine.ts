// Finds what the agent will make of a prometheus.yml, and which commands come next. It reads only files, and connects to nothing.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findServer } from '../../actors/agent/watch/kubernetes/watch.ts';
import type { ConfigFile } from '../../actors/agent/watch/scrape/config-ports.ts';
import { findPaths, loadConfig, md5 } from '../../actors/agent/watch/scrape/load-config.ts';
import { foundInGroup } from '../../actors/agent/watch/scrape/sources.ts';
import { fileReader } from '../../actors/agent/watch/scrape/target-files.ts';
import type { ImportedRule } from '../../actors/features/provisioning/prometheus-rules.ts';
import { describeError } from '../../core/base/errors.ts';
import { ACCOUNT_DIRECTORY } from '../../core/host/kubernetes/kubeconfig.ts';
import { nodeMetricsHint } from '../../core/data/prometheus/node-series.ts';
import type { Finding } from '../../core/host/scrape-targets/config-fields.ts';
import type { Config } from '../../core/host/scrape-targets/config.ts';
import { targetsOfJob } from '../../core/host/scrape-targets/job-targets.ts';
import type { Job } from '../../core/host/scrape-targets/job.ts';
import { durationText } from '../../core/base/text/units.ts';
import { finish } from '../../core/base/work.ts';
import { readRuleFiles } from '../manage/alerts/rule-files.ts';
import { type Mount, realPath } from '../common/files/mounts.ts';
import { rulesAbout } from './own-series.ts';

/** One about a whole service has no file. */
export interface Remark extends Omit<Finding, 'isInJob' | 'kind'> {
  /** An `unchecked` part could not be read, so it is not known to work. */
  readonly kind: Finding['kind'] | 'unchecked';
}

export interface JobReport {
  readonly name: string;
  readonly intervalMs: number;
  /** Only those of `static_configs` and of files. */
  readonly targets: number;
  readonly dropped: number;
  readonly loopback: number;
  /** The kinds of its sources, such as `static` and `dns`. */
  readonly sources: readonly string[];
}

export interface Examined {
  readonly jobs: readonly JobReport[];
  readonly ruleFiles: readonly string[];
  readonly remarks: readonly Remark[];
  readonly unread: readonly string[];
  readonly commands: readonly string[];
  readonly withoutAlertmanager: readonly string[];
  readonly config?: Config;
  readonly rules?: readonly ImportedRule[];
  readonly override?: { readonly path: string; readonly text: string; readonly isWritten: boolean };
}

/** A container in which vedette will take the place of Prometheus. */
interface Container {
  readonly mounts: readonly Mount[];
  /** True for a path that only the container can read, as in a volume. */
  isHidden(path: string): boolean;
}

/** A name without a dot, as Docker gives its services. */
const SHORT_NAME = /^\w+:\/\/(?!localhost\b)([\w-]+)[:/]/;
const NODE_EXPORTER = /^\w+:\/\/(?:[^/]*:9100|(?:node[-_]?exporter|cadvisor):\d+)\/metrics$/;

async function checkJob(job: Job, file: ConfigFile, remarks: Remark[], isInPlace: boolean): Promise<JobReport> {
  const { files, version } = file;
  function remark(kind: Remark['kind'], message: string): void {
    if (remarks.at(-1)?.message !== message) remarks.push({ kind, ...job.place, message });
  }
  const found = [];
  for (const source of job.sources) {
    if (source.kind === 'kubernetes')
      // The file may be checked outside the cluster in which it will be used.
      await findServer(source.server, file).catch((error: unknown) =>
        remark(source.server.kubeconfig === '' ? 'note' : 'unsupported', `job ${job.name}: ${describeError(error)}`),
      );
    if (source.kind !== 'file' && source.kind !== 'static') continue;
    const read = source.kind === 'file' ? await fileReader(source.pattern, files)() : foundInGroup(source.group);
    if (read.problem !== '') remark('unsupported', `job ${job.name}: ${read.problem}`);
    found.push(read);
  }
  const { targets, dropped, problems } = finish(targetsOfJob(job, found, { version, md5 }));
  for (const problem of problems) remark('unsupported', problem);
  const [short] = targets.flatMap(({ url }) => SHORT_NAME.exec(url)?.[1] ?? []);
  if (!isInPlace && short !== undefined && !remarks.some(({ message }) => message.includes('docs/compose.md')))
    remark(
      'note',
      `if only Docker knows names such as ${short}, an agent on the host cannot find them. Check the Compose file instead (docs/compose.md)`,
    );
  if (
    !isInPlace &&
    targets.some(({ url }) =>
      (job.name === 'prometheus' ? /:9090\// : /\/\/(?:localhost|127\.0\.0\.1|prometheus):9090\/metrics/).test(url),
    )
  )
    remark(
      'note',
      `job ${job.name} seems to scrape Prometheus itself. Remove it when Prometheus is off, or target-down will fire`,
    );
  if (!isInPlace && targets.some(({ url }) => NODE_EXPORTER.test(url)))
    remark(
      'note',
      `job ${job.name} seems to scrape node_exporter or cAdvisor. Agents can serve their series with --node-metrics-listen, or report them with --node-metrics (docs/node-metrics.md)`,
    );
  return {
    ...{ name: job.name, intervalMs: job.intervalMs, targets: targets.length, dropped: dropped.length },
    loopback: targets.filter(({ isLoopback }) => isLoopback).length,
    sources: [...new Set(job.sources.map(({ kind }) => kind))],
  };
}

/** Prometheus's messages about rules begin with the file and the line, too. */
function ruleRemark(kind: Remark['kind'], text: string, fallback: string): Remark {
  const [, file = fallback, line = '1', message = text] = /^(.+?):(\d+): (.*)$/s.exec(text) ?? [];
  return { kind, file, line: Number(line), message };
}

export const word = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

function nextCommands({ path, version }: ConfigFile, config: Config, ruleFiles: readonly string[]): string[] {
  const receivers = config.alertmanagers.map(
    (url, at) => `alertmanager${at === 0 ? '' : `-${at + 1}`}: { url: ${JSON.stringify(`${url}/api/v2/alerts`)} }`,
  );
  const interval = config.evaluationMs === 60_000 ? '' : ` --evaluation-interval ${durationText(config.evaluationMs)}`;
  return [
    `sudo vedette install agent --scrape-config ${word(path)}${version === 3 ? ' --prometheus-version 3' : ''}`,
    'sudo vedette prometheus import http://localhost:9090',
    ...(ruleFiles.length > 0 ? [`sudo vedette alerts apply${interval} ${ruleFiles.map(word).join(' ')}`] : []),
    ...(receivers.length > 0
      ? [`echo ${word(`receivers: { ${receivers.join(', ')} }`)} | sudo vedette alerts apply -`]
      : []),
    'sudo vedette prometheus compare http://localhost:9090',
  ];
}

/** The commands that replace Alertmanager, with the file at one of its usual places. */
function alertmanagerCommands({ path }: ConfigFile, config: Config): string[] {
  const folders = [dirname(path), join(dirname(path), 'alertmanager'), join(dirname(path), '..', 'alertmanager')];
  const found = folders
    .flatMap((folder) => ['alertmanager.yml', 'alertmanager.yaml', 'config.yml'].map((name) => join(folder, name)))
    .find((candidate) => candidate.includes('alertmanager') && existsSync(candidate));
  if (found === undefined && config.alertmanagers.length === 0) return [];
  const file = word(found ?? 'alertmanager.yml');
  return [`vedette alerts check ${file}`, `sudo vedette alerts apply --dashboard-url https://DASHBOARD:8080 ${file}`];
}

export async function examine(file: ConfigFile, container?: Container): Promise<Examined> {
  const { config, findings, named } = await loadConfig(file);
  const remarks: Remark[] = findings.map(({ isInJob: _, ...rest }) => rest);
  const [jobs, ruleFiles]: [JobReport[], string[]] = [[], []];
  const unread = new Set<string>();
  if (config === null || findings.some(({ kind }) => kind === 'error'))
    return { jobs, ruleFiles, remarks, unread: [], commands: [], withoutAlertmanager: [] };
  for (const job of config.jobs) jobs.push(await checkJob(job, file, remarks, container !== undefined));
  for (const { path, ...place } of named) {
    const paths = await findPaths(path, file.files).catch(describeError);
    const problem =
      typeof paths === 'string' ? paths : paths.length === 0 ? `no file on this host matches ${path}` : '';
    if (problem === '') {
      if (Array.isArray(paths) && config.ruleFiles.includes(path))
        ruleFiles.push(...paths.map((one) => realPath(container?.mounts ?? [], one)));
      continue;
    }
    // Kubernetes gives these files to each pod.
    const comesLater = path.startsWith(`${ACCOUNT_DIRECTORY}/`) || container?.isHidden(path) === true;
    // Of secrets and lists of targets, only the presence would be checked.
    const hasSettings = config.ruleFiles.includes(path) || config.jobFiles.includes(path);
    remarks.push({
      kind: !comesLater ? 'unsupported' : hasSettings ? 'unchecked' : 'note',
      ...place,
      message: problem,
    });
    if (!comesLater) unread.add(path);
  }
  const rules = readRuleFiles(ruleFiles);
  remarks.push(...rules.problems.map((text) => ruleRemark('unsupported', text, file.path)));
  remarks.push(...rules.warnings.map((text) => ruleRemark('unsupported', text, file.path)));
  remarks.push(...rules.ignored.map((text) => ruleRemark('note', text, file.path)));
  for (const text of rulesAbout('prometheus', rules.imported))
    remarks.push({ kind: container ? 'unsupported' : 'note', file: '', line: 0, message: `Prometheus: ${text}` });
  const hint = nodeMetricsHint(rules.imported.map(({ body }) => String(body['promql'])));
  if (hint !== '')
    remarks.push(ruleRemark('note', `if no job scrapes the series that the rules read: ${hint}`, file.path));
  const commands = nextCommands(file, config, ruleFiles);
  return {
    config,
    rules: rules.imported,
    jobs,
    ruleFiles,
    remarks,
    unread: [...unread],
    commands,
    withoutAlertmanager: alertmanagerCommands(file, config),
  };
}
