// Reads prometheus.yml and the files of its `scrape_config_files`. It connects to nothing.
import { createHash } from 'node:crypto';
import { basename, dirname, join, resolve } from 'node:path';
import { describeError } from '../../../../core/base/errors.ts';
import type { ConfigDocument, Finding, Place } from '../../../../core/host/scrape-targets/config-fields.ts';
import {
  type Config,
  type ConfigContext,
  readConfig,
  withJobFile,
} from '../../../../core/host/scrape-targets/config.ts';
import { wildcardPattern } from '../../../../core/host/scrape-targets/wildcards.ts';
import { readDocuments } from '../../../base/stores/yaml-documents.ts';
import type { ConfigFile, ConfigFiles } from './config-ports.ts';

/** For each path, its text, or the reason why it cannot be read. */
export type Texts = readonly (readonly [path: string, text: string | { readonly problem: string }])[];

export interface LoadedConfig {
  /** Null if the main file cannot be parsed. Use it only if no finding is an error. */
  readonly config: Config | null;
  /** In the order of their lines. */
  readonly findings: readonly Finding[];
  readonly texts: Texts;
  /** The other files that it names. They may have wildcards. */
  readonly named: readonly (Place & { readonly path: string })[];
}

export const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

/** Returns the paths that exist and match. @param pattern an absolute path. */
export async function findPaths(pattern: string, files: ConfigFiles): Promise<string[]> {
  const parent = dirname(pattern);
  if (parent === pattern) return [pattern];
  const last = wildcardPattern(basename(pattern));
  const paths: string[] = [];
  for (const directory of /[*?[]/.test(parent) ? await findPaths(parent, files) : [parent])
    for (const name of await files.list(directory)) if (last.test(name)) paths.push(join(directory, name));
  return paths.sort();
}

const readText = async (path: string, files: ConfigFiles): Promise<Texts[number]> => [
  path,
  await files.read(path).catch((error: unknown) => ({ problem: describeError(error) })),
];

export async function readMatching(patterns: readonly string[], files: ConfigFiles): Promise<Texts> {
  const texts: Texts[number][] = [];
  for (const pattern of patterns)
    try {
      for (const path of await findPaths(pattern, files)) texts.push(await readText(path, files));
    } catch (error) {
      texts.push([pattern, { problem: describeError(error) }]);
    }
  return texts;
}

/** Returns what `loadConfig` would read. @param jobFiles as the last reading has found them. */
export const readTexts = async ({ path, files }: ConfigFile, jobFiles: readonly string[]): Promise<Texts> => [
  await readText(path, files),
  ...(await readMatching(jobFiles, files)),
];

/** Returns the first document, as Prometheus does, or adds an error to `findings`. */
export function parseText([file, text]: Texts[number], findings: Finding[]): ConfigDocument | null {
  const documents = typeof text === 'string' ? readDocuments(text) : { line: 1, message: text.problem };
  if (!Array.isArray(documents)) {
    findings.push({ kind: 'error', file, ...documents, isInJob: false });
    return null;
  }
  const [first = { content: null, lineOf: () => 1 }, ...others] = documents;
  const second = others.find(({ content }) => content !== null);
  const message = 'a second document begins here; like Prometheus, vedette reads only the first';
  if (second !== undefined) findings.push({ kind: 'note', file, line: second.lineOf([]), message, isInJob: false });
  return first;
}

export async function loadConfig({ path, version, environment, files }: ConfigFile): Promise<LoadedConfig> {
  const [findings, named]: [Finding[], LoadedConfig['named'][number][]] = [[], []];
  const contextOf = (file: string): ConfigContext => ({
    ...{ version, environment, findings, md5 },
    locate(written, place) {
      named.push({ path: resolve(dirname(file), written), ...place });
      return resolve(dirname(file), written);
    },
  });
  const main = await readText(path, files);
  const document = parseText(main, findings);
  let config = document && readConfig(path, document, contextOf(path));
  const included = await readMatching(config?.jobFiles ?? [], files);
  for (const text of included) {
    const jobs = parseText(text, findings);
    if (config !== null && jobs !== null) config = withJobFile(config, text[0], jobs, contextOf(text[0]));
  }
  const texts = [main, ...included];
  const place = ({ file }: Finding) => texts.findIndex(([name]) => name === file);
  return { config, findings: findings.sort((a, b) => place(a) - place(b) || a.line - b.line), texts, named };
}
