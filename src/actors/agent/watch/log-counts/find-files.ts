// Finds log files among the files that processes have open for writing. So no server's configuration is parsed, and each file has its unit or
// container. A user who may not look at other processes still finds the files in the usual directories.
import { existsSync, readdirSync } from 'node:fs';
import { describeFileError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { logCounts } from '../../../../core/base/limits/log-counts.ts';
import { claimedName, suffixOf } from '../../../../core/host/containers/claimed-name.ts';
import { parseOwnerCgroup } from '../../../../core/host/programs/process-files.ts';
import { namesIn, readText, targetOf } from '../host/files.ts';
import { descriptorAt, isSystemUser, userOf, type Writing } from './own-log.ts';

export interface FoundFile {
  /** The path as its program sees it. */
  readonly path: string;
  /** The path at which it can be opened. It equals `path` if its program is not known. */
  readonly link: string;
  readonly format: 'plain' | 'syslog' | 'docker' | 'podman';
  /** True if its lines should be requests. */
  readonly isAccessLog?: boolean;
  readonly unit: string;
  /** '' outside a container. */
  readonly containerId: string;
  /** Missing if its program is not known. */
  readonly writing?: Writing;
  /** The user who must own it, if a user's process says that it is the log of a container. */
  readonly ownerUid?: number;
}

/** A container, as its monitor of Podman names it. `suffix` is that of `suffixOf`, and `name` ends with it. */
type Monitored = Readonly<Record<'id' | 'name' | 'suffix', string>>;

interface Writer {
  readonly firstSeenAt: Millis;
  readonly dueAt: Millis;
  readonly program: string;
  readonly files: readonly FoundFile[];
  /** True for a web server whose open files this user may not see. */
  readonly isHidden: boolean;
  readonly monitored: Monitored | null;
}

const { descriptorsMax, searchPauseMaxMs } = logCounts;
const PAUSE_PER_DESCRIPTOR_MS = 100;
const USUAL = ['nginx', 'apache2', 'httpd', 'caddy', 'traefik', 'haproxy'];
export const WEB_SERVERS: ReadonlySet<string> = new Set([...USUAL, 'openresty', 'rotatelogs', 'cronolog']);
const SYSLOG = /^(?:r?syslogd|syslog-ng)$/;
const LIKE_A_LOG = /\/logs?\/|[._-](?:log|err)\b[^/]*$/;
/** Databases and the kubelet give numbers to their files. The audit log quotes the failures of others. */
const NO_LOG =
  /^(?!\/)|^\/(?:dev\/(?!shm)|proc\/|sys\/|var\/log\/audit\/)|\/(?:0\d*|\d{1,7})\.log$|\.(?:xz|zst|pid|lock)$/;
/** The other logs of a web server. */
const NO_ACCESS_LOG = /err|audit|debug|slow|stream|rewrite/i;

/** @param isOfServer true if a web server writes it, and not as its stderr. */
function isAccessLog(path: string, isOfServer: boolean): boolean {
  const name = path.slice(path.lastIndexOf('/'));
  return isOfServer && (/access/i.test(name) || (LIKE_A_LOG.test(path) && !NO_ACCESS_LOG.test(name)));
}

const keyOf = ({ unit, containerId, path }: FoundFile): string => `${unit} ${containerId} ${path}`;

function monitoredBy(place: string, suffix: string): Monitored {
  const words = readText(`${place}/cmdline`).split('\0');
  const after = (flag: string): string => words[words.indexOf(flag) + 1] ?? '';
  return { id: after('-c'), name: claimedName(after('-n'), suffix), suffix };
}

/** Returns the names by id. A user can choose both, so root's containers keep theirs. Files inside a container may have the bare id. */
function namesOf(all: readonly Monitored[]): Map<string, string> {
  const names = new Map<string, string>();
  for (const { id, name, suffix } of [...all, ...all.filter((one) => one.suffix === '')])
    for (const key of [id, id + suffix]) names.set(key, name);
  return names;
}

function usualFiles(root: string, problems: string[]): FoundFile[] {
  const names = namesIn(`${root}/var/log`);
  return USUAL.flatMap((server) => {
    const directory = `${root}/var/log/${server}`;
    const paths = names.includes(`${server}.log`) ? [`${directory}.log`] : [];
    try {
      const inside = names.includes(server) ? readdirSync(directory) : [];
      for (const name of inside) if (/[._]log$/.test(name)) paths.push(`${directory}/${name}`);
    } catch (error) {
      problems.push(describeFileError(directory, error));
    }
    const hasUnit = paths.length > 0 && existsSync(`${root}/lib/systemd/system/${server}.service`);
    const unit = hasUnit ? `${server}.service` : '';
    const format = server === 'haproxy' ? 'syslog' : 'plain';
    return paths.map(
      (path): FoundFile => ({ path, link: path, format, isAccessLog: /access/.test(path), unit, containerId: '' }),
    );
  });
}

/** @param root the directory with /proc. @param ownUid besides root, the user whose names of containers are believed. */
export function createFileFinder(root: string, ownUid = 0) {
  const writers = new Map<string, Writer>();
  const ownerOf = (place: string) => parseOwnerCgroup(readText(`${place}/cgroup`));
  const ownContainer = ownerOf(`${root}/proc/self`)?.container;
  let descriptorsLeft = 0;

  /** @param known the files that other processes have. Workers inherit those of their parent. */
  function lookAt(pid: string, now: Millis, known: ReadonlyMap<string, FoundFile>): Writer {
    const place = `${root}/proc/${pid}`;
    const [, name = '', parent = ''] = /\((.*)\) [^Z] (\d+)/s.exec(readText(`${place}/stat`)) ?? [];
    const user = userOf(place);
    const owner = ownerOf(place);
    const idOf = (container: typeof ownContainer) => container?.id || container?.name || '';
    const containerId = idOf(owner?.container) === idOf(ownContainer) ? '' : idOf(owner?.container);
    // A user can give any name to the control groups below the own manager.
    const ofGroup = suffixOf(Number(/\/user@(\d+)\.service\//.exec(owner?.path ?? '')?.[1] ?? 0), ownUid);
    const unit = owner?.unit.endsWith('.service') ? owner.unit : '';
    // Containers have users of their own. Their files must pass own-log.ts all the same.
    const program = isSystemUser(user) || (containerId !== '' && WEB_SERVERS.has(name)) ? name : '';
    // Anybody can call a process conmon. That shows how to read its files, and the owners decide whose lines they are.
    const suffix = suffixOf(user.uid, ownUid);
    const monitored = name === 'conmon' ? monitoredBy(place, suffix) : null;
    const isServer = WEB_SERVERS.has(program) && writers.get(parent)?.program !== program;
    const isLogger = isServer || monitored !== null || program === 'dockerd' || SYSLOG.test(program);
    const descriptors = isLogger || unit || containerId ? namesIn(`${place}/fd`) : [];
    descriptorsLeft -= descriptors.length + 4;

    function fileAt(descriptor: string): FoundFile | [] {
      const link = `${place}/fd/${descriptor}`;
      const path = targetOf(link);
      if (NO_LOG.test(path) || !(isServer || descriptor === '2' || LIKE_A_LOG.test(path))) return [];
      if (path.endsWith('.gz') && !isServer) return [];
      const ofDocker = /\/([0-9a-f]{64})-json\.log$/.exec(path)?.[1];
      if (program === 'dockerd' && ofDocker === undefined) return [];
      const ofEngine = ofDocker ? 'docker' : monitored && 'podman';
      const format = ofEngine ?? (SYSLOG.test(program) ? 'syslog' : 'plain');
      const claimedId = ofDocker ?? monitored?.id;
      const file: FoundFile = {
        path,
        link,
        format,
        isAccessLog: isAccessLog(path, isServer && descriptor !== '2'),
        unit,
        containerId: claimedId === undefined ? containerId && containerId + ofGroup : claimedId + suffix,
        ...(ofEngine && suffix !== '' && { ownerUid: user.uid }),
      };
      if (known.has(keyOf(file))) return [];
      const writing = { user, ...descriptorAt(`${place}/fdinfo/${descriptor}`) };
      return writing.isWritten ? { writing, ...file } : [];
    }

    const firstSeenAt = writers.get(pid)?.firstSeenAt ?? now;
    // Most programs open their logs when they start. Servers get new ones at any time.
    const ageMs = isLogger && monitored === null ? 0 : now - firstSeenAt;
    const pauseMs = Math.min(searchPauseMaxMs, Math.max(ageMs, descriptors.length * PAUSE_PER_DESCRIPTOR_MS));
    const lowest = descriptors.sort((a, b) => Number(a) - Number(b)).slice(0, descriptorsMax);
    const isHidden = isServer && containerId === '' && targetOf(`${place}/fd/${lowest[0]}`) === '';
    return { firstSeenAt, dueAt: now + pauseMs, program, isHidden, monitored, files: lowest.flatMap(fileAt) };
  }

  /** @param hasNewContainer Docker has opened another file. */
  return function find(now: Millis, hasNewContainer: boolean) {
    const pids = namesIn(`${root}/proc`).filter((name) => Number(name) > 0);
    const alive = new Set(pids.sort((a, b) => Number(a) - Number(b)));
    for (const pid of writers.keys()) if (!alive.has(pid)) writers.delete(pid);
    const found = new Map<string, FoundFile>();
    const isDue = ({ dueAt, program, files }: Writer): boolean =>
      now >= dueAt ||
      (hasNewContainer && program === 'dockerd') ||
      files.some(({ link, path }) => targetOf(link) !== path);
    descriptorsLeft = descriptorsMax;
    for (const pid of alive) {
      let writer = writers.get(pid);
      // An old link may lead to another file by now, so a process with files never waits.
      const mayLook = descriptorsLeft > 0 || Boolean(writer?.files.length);
      if (mayLook && (writer === undefined || isDue(writer))) writers.set(pid, (writer = lookAt(pid, now, found)));
      for (const file of writer?.files ?? []) found.set(keyOf(file), file);
    }
    const problems: string[] = [];
    const usual = usualFiles(root, problems);
    for (const { isHidden, program } of writers.values())
      if (isHidden && !usual.some(({ path }) => path.includes(program)))
        problems.push(`this user may not see which logs ${program} has open`);
    const monitored = [...writers.values()].flatMap((writer) => writer.monitored ?? []);
    return { files: [...found.values(), ...usual], podmanNames: namesOf(monitored), problems };
  };
}
