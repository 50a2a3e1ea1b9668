// Gives vedette's service the files of other services, read-only, below folders of their own, so that no two paths collide.
//
// A mount of one file goes on showing the old content after an editor or Git has replaced the file. So its folder is mounted instead.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { shortList } from '../../core/base/text/units.ts';
import { isWithin, type Mount, mountAt } from '../common/files/mounts.ts';
import type { ServiceMount } from './project.ts';

/** The folder of a key or a socket has more than vedette should see. */
const EDITED = /\.(?:ya?ml|json|rules?|tmpl|conf)$/;
const OPEN_TO_ALL = 0o005;

const isOnHost = ({ kind }: ServiceMount): boolean => kind === 'bind' || kind === 'copy';

export const isSingleFile = (mount: ServiceMount): boolean =>
  isOnHost(mount) && EDITED.test(mount.source) && statSync(mount.source, { throwIfNoEntry: false })?.isFile() === true;

/** The mounts that have something at or below a path. One that has more is cut down to that path, if it is on this host. */
export function mountsFor(mounts: readonly ServiceMount[], path: string): ServiceMount[] {
  const below = mounts.filter(({ target }) => target !== path && isWithin(path, target));
  const outer = mountAt(mounts, path);
  if (outer === undefined) return below;
  const source = join(outer.source, relative(outer.target, path));
  if (isOnHost(outer)) return [{ ...outer, source, target: path }, ...below];
  // A volume around single files is there for Grafana's database.
  return below.length > 0 ? below : [outer];
}

/** @param directory that of the project. @param own the mounts that the service has already. */
export function createSharing(directory: string, own: readonly ServiceMount[]) {
  const project = realpathSync(directory);
  const folders = new Set<string>();
  const named = new Map<string, ServiceMount>();
  /** The reason for each file. */
  const unfollowed = new Map<string, string>();
  const labelled = new Set<string>();
  const locked = new Set<string>();
  /** The files whose folder is mounted in their place. */
  const widened = new Set<string>();
  const inside = (path: string): string =>
    isWithin(project, path) ? join('/stack', relative(project, path)) : join('/host', path);

  function share(mount: ServiceMount): Mount[] {
    const { kind, source, target } = mount;
    if (!isOnHost(mount)) {
      const place = `/${kind === 'volume' ? 'volumes' : kind}/${source}`;
      if (source !== '') named.set(place, mount);
      return source === '' ? [] : [{ target, source: place }];
    }
    if (!existsSync(source)) return [];
    const path = realpathSync(source);
    const parent = dirname(path);
    const isOpen = !['/', '/etc', homedir()].includes(parent) && (statSync(parent).mode & OPEN_TO_ALL) === OPEN_TO_ALL;
    // The engine would label all that is in the folder, also the private data of other services.
    const obstacle = mount.selinux
      ? 'has no label for SELinux. Mount that folder with :z to avoid this'
      : isOpen
        ? ''
        : 'is private';
    folders.add(isSingleFile(mount) && obstacle === '' ? parent : path);
    if (mount.selinux) labelled.add(path);
    if (isSingleFile(mount) && obstacle === '') widened.add(path);
    else if (isSingleFile(mount)) unfollowed.set(path, obstacle);
    if (mount.selinux === 'Z' && !own.includes(mount)) locked.add(path);
    return [{ target, source: inside(path) }];
  }

  const namedOf = (wanted: ServiceMount['kind']) =>
    [...named].flatMap(([target, { kind, source }]) => (kind === wanted ? { source, target } : []));

  const outermost = (): string[] =>
    [...folders].filter(
      (path) =>
        labelled.has(path) || ![...folders].some((other) => other !== path && isWithin(inside(other), inside(path))),
    );

  function notes(): string[] {
    const wide = outermost().flatMap((folder) => {
      const names = [...widened].filter((path) => dirname(path) === folder).map((path) => basename(path));
      if (names.length === 0) return [];
      return `can read all of ${folder}, which the override mounts read-only to follow edits of ${shortList(names, 3)}. Keep secrets out of that folder`;
    });
    const restart = ([path, obstacle]: readonly [string, string]) =>
      `restart it after ${path} was replaced, because the folder of that file ${obstacle}`;
    const unlock = (path: string) => `with SELinux, :Z keeps ${path} for another container. Change that mount to :z`;
    return [...wide, ...[...unfollowed].map(restart), ...[...locked].map(unlock)];
  }

  return {
    /** What the user must know about the mounts, after the last call of `flags`. */
    notes,
    /** Returns the flags that tell the service where these mounts are. */
    flags: (flag: string, mounts: readonly ServiceMount[]): string[] => [
      ...new Set(mounts.flatMap(share).map(({ target, source }) => `--${flag}=${target}=${source}`)),
    ],
    /** Returns the fields of the service, after the last call of `flags`. */
    fields: () => ({
      volumes: [
        ...outermost().map(
          (path) =>
            `${isWithin(project, path) ? `./${relative(project, path)}` : path}:${inside(path)}:ro${labelled.has(path) ? ',z' : ''}`,
        ),
        ...namedOf('volume').map(({ source, target }) => `${source}:${target}:ro`),
      ],
      configs: namedOf('configs'),
      secrets: namedOf('secrets'),
    }),
  };
}
