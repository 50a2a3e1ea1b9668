// The services of a Compose project. Compose itself resolves variables, anchors, `extends`, `include` and override files, without an engine.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { readUserFile } from '../../actors/base/stores/user-file.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { type Json, listOf, objectOf, objectsOf, textOf } from '../../core/base/text/loose-json.ts';
import { wildcardPattern } from '../../core/host/scrape-targets/wildcards.ts';
import { isWithin, type Mount, mountedNames } from '../common/files/mounts.ts';

/** The source is a path on this host for `bind` and for `copy`, which is from a Dockerfile. Otherwise it is a name in the project. */
export interface ServiceMount extends Mount {
  readonly kind: 'bind' | 'copy' | 'volume' | 'configs' | 'secrets';
  /** The content, if the Compose file has it. */
  readonly text?: string;
  /** `z` or `Z`, if the engine labels it for SELinux. */
  readonly selinux?: string;
}

export interface Service {
  readonly name: string;
  readonly json: Json;
  /** For a service that is built, the image from which it begins. */
  readonly image: string;
  /** '' for that of a standard image. */
  readonly user: string;
  /** Those of the entry point and the command. A script for a shell is split, too. */
  readonly words: readonly string[];
  readonly mounts: readonly ServiceMount[];
}

export interface Project {
  readonly name: string;
  readonly directory: string;
  /** Without an override of ours. */
  readonly files: readonly string[];
  /** The file for our override. */
  readonly override: string;
  /** True if Compose finds all these files without -f. */
  readonly isFound: boolean;
  /** The folder in which people run Compose. */
  readonly home: string;
  /** That of COMPOSE_FILE, if it is set. */
  readonly separator?: string;
  /** The files with variables that Compose reads there, but would miss with -f. */
  readonly envFiles: readonly string[];
  readonly services: readonly Service[];
}

export const FIRST_LINE =
  '# vedette takes the place of Prometheus. "vedette prometheus check --write" writes this file anew.';
/** In the order in which Compose looks for them. */
const USUAL = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const OVERRIDES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

export const isOurs = (path: string): boolean => existsSync(path) && readFileSync(path, 'utf8').startsWith(FIRST_LINE);

function askCompose(flags: readonly string[], input = ''): Json {
  const args = [...flags, '--profile', '*', 'config', '--format', 'json'];
  const options = { input, encoding: 'utf8', maxBuffer: limits.requests.fileBytesMax } as const;
  const hasPlugin = spawnSync('docker', ['compose', 'version']).status === 0;
  const { status, stdout, stderr, error } = hasPlugin
    ? spawnSync('docker', ['compose', ...args], options)
    : spawnSync('docker-compose', args, options);
  if (error !== undefined)
    throw invalidArgument(
      'words',
      `a Compose file is read by "docker compose" or "docker-compose", 2.24.4 or later: ${error.message}`,
    );
  if (status !== 0) throw invalidArgument('words', `Compose cannot read the file: ${stderr.trim()}`);
  // Compose doubles each $, so that its output is a Compose file again.
  return objectOf(JSON.parse(stdout.replaceAll('$$', '$')));
}

const wordsIn = (text: string): string[] => text.split(/[\s"']+/).filter((word) => word !== '');

/** What the last stage of a Dockerfile says. */
function readBuild({ context, dockerfile, dockerfile_inline: inline }: Json) {
  const path = resolve(textOf(context), textOf(dockerfile) || 'Dockerfile');
  const text =
    textOf(inline) || (context !== undefined && existsSync(path) ? readUserFile(path, { keepsWrongBytes: true }) : '');
  let built = { image: '', user: '', folder: '/', words: [] as string[], mounts: [] as ServiceMount[] };
  for (const line of text.replace(/\\\s*\n/g, ' ').split('\n')) {
    const [word = '', ...all] = wordsIn(line.replace(/\[\s*"|"\s*[,\]]/g, ' '));
    const instruction = word.toUpperCase();
    const rest = all.filter((one) => !one.startsWith('--'));
    const last = rest.at(-1) ?? '';
    if (instruction === 'FROM') built = { image: rest[0] ?? '', user: '', folder: '/', words: [], mounts: [] };
    if (instruction === 'USER') built.user = last;
    if (instruction === 'WORKDIR') built.folder = resolve(built.folder, last);
    if (instruction === 'CMD' || instruction === 'ENTRYPOINT') built.words.push(...all);
    if ((instruction !== 'COPY' && instruction !== 'ADD') || line.includes('--from')) continue;
    for (const pattern of rest.slice(0, -1).map((one) => join(textOf(context), one)))
      for (const name of mountedNames([], dirname(pattern)).filter((one) =>
        wildcardPattern(basename(pattern)).test(one),
      )) {
        const source = join(dirname(pattern), name);
        const isIntoFolder =
          statSync(source).isFile() && (last.endsWith('/') || !basename(last).slice(1).includes('.'));
        built.mounts.push({ kind: 'copy', source, target: resolve(built.folder, last, isIntoFolder ? name : '') });
      }
  }
  return built;
}

function readService(name: string, json: Json, model: Json): Service {
  const built = readBuild(objectOf(json['build']));
  const volumes = objectsOf(json['volumes']).map(
    ({ type, source, target, bind }): ServiceMount => ({
      kind: type === 'bind' ? 'bind' : 'volume',
      source: textOf(source),
      target: resolve('/', textOf(target)),
      selinux: textOf(objectOf(bind)['selinux']),
    }),
  );
  const attached = (['configs', 'secrets'] as const).flatMap((kind) =>
    objectsOf(json[kind]).map((one): ServiceMount => {
      const source = textOf(one['source']);
      const target = resolve(kind === 'secrets' ? '/run/secrets' : '/', textOf(one['target']) || source);
      const { file, content } = objectOf(objectOf(model[kind])[source]);
      if (file !== undefined) return { kind: 'bind', source: textOf(file), target };
      return { kind, source, target, ...(content !== undefined && { text: textOf(content) }) };
    }),
  );
  const own = [...listOf(json['entrypoint']), ...listOf(json['command'])].flatMap((word) => wordsIn(textOf(word)));
  const mounted = [...volumes, ...attached];
  // A folder of the host hides what the image has there. A new volume begins as a copy of it.
  const copies = built.mounts.filter(
    ({ target }) => !mounted.some((one) => one.kind === 'bind' && isWithin(one.target, target)),
  );
  return {
    name,
    json,
    image: built.image || textOf(json['image']),
    user: textOf(json['user']) || built.user,
    words: own.length > 0 ? own : built.words,
    mounts: [...mounted, ...copies],
  };
}

const OWN_NAME = 'compose.vedette.yaml';
const VARIABLES = 'services: { a: { image: a, command: ["${COMPOSE_FILE:-}", "${COMPOSE_PATH_SEPARATOR:-:}"] } }';

/** The files of COMPOSE_FILE, for a Compose that runs in this folder. It then looks for no override. */
function listedIn(folder: string): { readonly paths: readonly string[]; readonly separator?: string } {
  if (!existsSync(join(folder, '.env')) && !process.env['COMPOSE_FILE'] && !process.env['COMPOSE_ENV_FILES'])
    return { paths: [] };
  const { services } = askCompose(['-p', 'a', '--project-directory', folder, '-f', '-'], VARIABLES);
  const [list = '', separator = ':'] = listOf(objectOf(objectOf(services)['a'])['command']).map(textOf);
  return { separator, paths: list === '' ? [] : list.split(separator).map((path) => resolve(folder, path)) };
}

function findFiles(first: string, given: readonly string[]) {
  const directory = dirname(first);
  let listed: readonly string[] = [];
  for (const home of new Set([process.cwd(), directory])) {
    const { paths, separator = ':' } = listedIn(home);
    listed = paths;
    if (!given.every((path) => paths.includes(path))) continue;
    const own = listed.find((path) => isOurs(path) || basename(path) === OWN_NAME);
    const files = listed.filter((path) => path !== own);
    return { home, separator, files, override: own ?? join(home, OWN_NAME), isFound: own === listed.at(-1) };
  }
  const existing = (names: readonly string[]) => names.map((name) => join(directory, name)).find(existsSync);
  const isUsual = listed.length === 0 && given.length === 1 && existing(USUAL) === first;
  const found = isUsual ? existing(OVERRIDES) : undefined;
  const files = found === undefined || isOurs(found) ? given : [...given, found];
  const isFound = isUsual && files.length === 1;
  const override = isFound ? (found ?? first.replace(/\.ya?ml$/, '.override$&')) : join(directory, OWN_NAME);
  return { home: directory, files, override, isFound };
}

/** @param named as for -f. @throws VedetteError INVALID_ARGUMENT */
export function readProject(named: readonly string[]): Project {
  const given = named.map((path) => resolve(path)).filter((path) => !isOurs(path));
  const [first] = given;
  if (first === undefined) throw invalidArgument('words', 'name the Compose file that has Prometheus');
  const found = findFiles(first, given);
  const directory = dirname(found.files[0] ?? first);
  const envFiles = (found.home === directory ? [] : [directory, found.home])
    .map((one) => join(one, '.env'))
    .filter(existsSync);
  const model = askCompose([
    ...envFiles.map((path) => `--env-file=${path}`),
    ...found.files.flatMap((path) => ['-f', path]),
  ]);
  return {
    ...found,
    name: textOf(model['name']),
    directory,
    envFiles,
    services: Object.entries(objectOf(model['services'])).map(([name, json]) =>
      readService(name, objectOf(json), model),
    ),
  };
}

export const variableOf = ({ json }: Service, name: string): string => textOf(objectOf(json['environment'])[name]);

export const isOff = ({ json }: Service): boolean =>
  Number(json['scale'] ?? objectOf(json['deploy'])['replicas'] ?? 1) === 0;

export const networksOf = ({ json }: Service): string[] => [
  ...Object.keys(objectOf(json['networks'])),
  ...(json['network_mode'] === undefined ? [] : [textOf(json['network_mode'])]),
];

/** The value of a flag, written as `--name=value` or `--name value`; '' for a switch. */
export function flagOf({ words }: Service, name: string): string | undefined {
  const at = words.findLastIndex((word) => word.replace(/^--?/, '').split('=')[0] === name);
  if (at < 0) return undefined;
  const [, value] = /=(.+)/s.exec(words[at] ?? '') ?? [];
  const next = words[at + 1] ?? '';
  return value ?? (next.startsWith('-') ? '' : next);
}

/** The services with an image of this program. One with the program's name comes first. */
export function servicesOf({ services }: Project, program: string): Service[] {
  const image = new RegExp(`(?:^|/)${program}(?:-oss|-enterprise|-linux-\\w+)?(?:[:@][^/]*)?$`);
  return [
    ...services.filter(({ name }) => name === program),
    ...services.filter((one) => one.name !== program && image.test(one.image)),
  ];
}
