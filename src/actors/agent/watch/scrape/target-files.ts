// Reads the files of `file_sd_configs`.
import { describeError } from '../../../../core/base/errors.ts';
import { jsonCommentAt, NO_COMMENTS } from '../../../../core/base/text/json-comments.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type ConfigDocument, type Finding, findingText } from '../../../../core/host/scrape-targets/config-fields.ts';
import { groupsIn, targetsOfGroups } from '../../../../core/host/scrape-targets/found-targets.ts';
import { smallestFirst } from '../../../../core/host/scrape-targets/job-targets.ts';
import type { Group } from '../../../../core/host/scrape-targets/source-settings.ts';
import { withinSize } from '../../../../core/host/scrape-targets/target-size.ts';
import type { FoundTarget } from '../../../../core/host/scrape-targets/target-state.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { each, finish, type Work } from '../../../../core/base/work.ts';
import type { ConfigFiles, Found } from './config-ports.ts';
import { parseText, readMatching, type Texts } from './load-config.ts';

const { yamlPartSizeMax } = limits.scrape;
/** Units of work (core/base/work.ts) to parse a character of YAML, and to read a group. */
const CHARACTER_UNITS = 200;
const GROUP_UNITS = 500;

/** Cuts a long text before items of its list. */
function* partsOf(path: string, text: string): Generator<string> {
  // The first item shows how far the list is indented. The lists inside its groups are indented further.
  const [, indent = ''] = /^( *)-\s/m.exec(text) ?? [];
  const itemStarts = [' ', '\n', '\r'].map((space) => `\n${indent}-${space}`);
  let from = 0;
  while (text.length - from > yamlPartSizeMax) {
    const end = from + yamlPartSizeMax;
    const cut = Math.max(...itemStarts.map((start) => text.lastIndexOf(start, end))) + 1;
    if (cut <= from)
      throw new Error(
        `${path} is not JSON, and has a group of more than ${sizeText(yamlPartSizeMax)}; write it as JSON, or begin more groups with "- " at the start of a line`,
      );
    yield text.slice(from, cut);
    from = cut;
  }
  yield text.slice(from);
}

function* groupsInYaml(path: string, text: string, isJson: boolean): Work<Group[]> {
  const groups: Group[] = [];
  let linesBefore = 0;
  for (const part of partsOf(path, text)) {
    const findings: Finding[] = [];
    const parsed = parseText([path, part], findings);
    const shift = linesBefore;
    if (parsed === null) throw new Error(findings.map((one) => findingText({ ...one, line: one.line + shift })).join());
    const document: ConfigDocument = { content: parsed.content, lineOf: (at) => parsed.lineOf(at) + shift };
    for (const group of groupsIn(path, document, isJson)) groups.push(group);
    linesBefore += part.split('\n').length - 1;
    yield CHARACTER_UNITS * part.length;
  }
  return groups;
}

function* groupsInFile(path: string, text: string): Work<Group[]> {
  const isJson = /\.json$/i.test(path);
  // A program that writes a file begins by emptying it.
  if (isJson && text.trim() === '') throw new Error(`${path} is empty; write [] for no targets`);
  try {
    const groups: Group[] = [];
    const document = { content: JSON.parse(text) as unknown, lineOf: () => 1 };
    yield* each(groupsIn(path, document, isJson), GROUP_UNITS, (group) => groups.push(group));
    return groups;
  } catch (error) {
    if (text.length > yamlPartSizeMax) {
      if (!(error instanceof SyntaxError)) throw error;
      const at = jsonCommentAt(text);
      const line = text.slice(0, Math.max(0, at)).split('\n').length;
      if (at >= 0) throw new Error(findingText({ file: path, line, message: NO_COMMENTS }), { cause: error });
    }
    // The parser of YAML is much slower. It also reads JSON, and knows the line of a mistake.
    return yield* groupsInYaml(path, text, isJson);
  }
}

/** @throws an error that names the file. */
function* targetsOfFile([path, text]: Texts[number]): Work<FoundTarget[]> {
  if (typeof text !== 'string') throw new Error(findingText({ file: path, line: 1, message: text.problem }));
  const groups = yield* groupsInFile(path, text);
  try {
    return withinSize(targetsOfGroups(groups, { __meta_filepath: path }));
  } catch (error) {
    throw new Error(`${path}: ${describeError(error)}`, { cause: error });
  }
}

/** Returns a function that reads the files. A broken file keeps its last targets, and costs no other file. */
export function fileReader(
  pattern: string,
  files: ConfigFiles,
  run: <T>(work: Work<T>) => T | Promise<T> = finish,
): () => Promise<Found> {
  let known = new Map<string, Found & { readonly text: Texts[number][1] }>();
  let last: Found | null = null;
  return async () => {
    const texts = await readMatching([pattern], files);
    if (last !== null && texts.length === known.size && texts.every(([path, text]) => known.get(path)?.text === text))
      return last;
    const before = known;
    known = new Map();
    for (const [path, text] of texts) {
      const earlier = before.get(path);
      try {
        if (earlier?.text === text) known.set(path, earlier);
        else known.set(path, { text, targets: await run(targetsOfFile([path, text])), problem: '' });
      } catch (error) {
        // The directory itself cannot be read, so nobody knows which files are gone.
        if (path === pattern) for (const [other, found] of before) known.set(other, found);
        known.set(path, { text, targets: earlier?.targets ?? [], problem: describeError(error) });
      }
    }
    last = {
      targets: smallestFirst(known.values()).flatMap(({ targets }) => targets),
      problem: [...known.values()].find(({ problem }) => problem)?.problem ?? '',
    };
    return last;
  };
}
