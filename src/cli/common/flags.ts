// Command-line flags. Each can also be set by an environment variable or in the configuration file. The order of precedence is: flag,
// variable, file, default.
import { parseArgs } from 'node:util';
import { mapValues } from '../../core/base/collections.ts';
import { didYouMean, nearest } from '../../core/base/text/did-you-mean.ts';
import { WRONG_BYTE } from '../../core/base/text/decode-text.ts';
import { describeError, hasCode, invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { isObject } from '../../core/base/is-object.ts';
import { parseCount } from '../../core/base/text/units.ts';
import { readTextFile } from './files/read-file.ts';
import { readYaml } from './files/yaml.ts';

export interface Flag {
  readonly help: string;
  /** The name of the value in --help, such as ADDR or N. Flags without it are switches. */
  readonly value?: string;
  /** For a switch that may be on without being given: it also takes `on` or `off`. */
  readonly takesOff?: boolean;
  /** The words that shells offer as its value. A `value` such as `on|off` names them itself. */
  readonly choices?: readonly string[];
  readonly default?: string;
  /** Stands for the default in the reference, if that depends on the host. */
  readonly defaultText?: string;
  /** Stands for the default in --help, if another flag can change it. */
  readonly defaultHelp?: string;
  readonly required?: boolean;
  /** The environment variable that sets it, if the usual name means something else to other commands. */
  readonly variable?: string;
  /** Can be given several times, which is the same as one value with commas. */
  readonly repeats?: boolean;
  /** The name of a flag that excludes this one. If they are set in different sources, only the one with the higher precedence counts. */
  readonly insteadOf?: string;
}

export type Flags = Readonly<Record<string, Flag>>;

export interface Command {
  readonly name: string;
  readonly summary: string;
  /** Shown in --help after the usage. */
  readonly details?: string;
  /** The arguments that are not flags, as shown in --help: `list | delete ID`. Words in lower case are subcommands. */
  readonly words?: string;
  /** Words and flags that belong to a command with a similar name. The error for one of them has the hint. */
  readonly confusion?: { readonly words: readonly string[]; readonly hint: string };
  /** Further subcommands, which `words` does not list. */
  readonly choices?: readonly string[];
  readonly flags: Flags;
  /** Those of its subcommands and flags that serve work on vedette itself (audience.ts). */
  readonly forContributors?: { readonly words: readonly string[]; readonly flags: readonly string[] };
  /** The configuration file, if none is given. */
  readonly config?: string;
  /** Flags with a value that an earlier release had. They are ignored with a warning, so that a service whose settings have one still starts. */
  readonly removedFlags?: readonly string[];
  /** Resolves to the exit code when the command ends. */
  readonly run: (values: Values) => Promise<number>;
}

export interface Values {
  readonly words: readonly string[];
  /** The value of a flag. @throws VedetteError if it has none. */
  text(name: string): string;
  optional(name: string): string | undefined;
  /** Each value of a flag that repeats. A variable or the configuration file gives one. */
  each(name: string): readonly string[];
  switch(name: string): boolean;
  /** False if the flag has only its default. */
  isSet(name: string): boolean;
  /** Returns the error. If it is about an invalid value from the environment, the message is changed to name the variable. */
  explain(error: unknown): unknown;
}

const COMMON: Flags = {
  config: { value: 'FILE', help: 'YAML file with the same names as the flags' },
  help: { help: 'show this help' },
};

const REMOVED: Flag = { value: 'VALUE', help: '' };

export const flagsOf = ({ flags }: Command): Flags => ({ ...flags, ...COMMON });

export const seedBrokersFlag: Flag = {
  value: 'ADDR,…',
  required: true,
  help: 'some brokers of the cluster; the others are found',
};

/** A flag of the broker, the dashboard and `vedette up`. */
export const publicHostFlag: Flag = {
  value: 'NAME,…',
  help: 'additional host names to accept in HTTP requests; localhost and the name of this host always work',
};

export const allowOriginFlag: Flag = {
  value: 'ORIGIN',
  repeats: true,
  help: 'let the pages of this origin, such as https://shop.example.com, call the dashboard with a token',
};

export const basePathFlag: Flag = {
  value: 'PATH',
  help: 'path under which a proxy serves the dashboard, such as /vedette',
};

export const quicFlag: Flag = {
  value: 'PORT',
  default: '8443',
  help: 'UDP port for live data over QUIC; "off" for WebSocket only',
};

/** `vedette install` sets this flag to check the others before it writes anything. */
export const checkFlag: Flag = { help: 'only check the flags and the files that they name' };

/** Returns null for "off". @throws VedetteError INVALID_ARGUMENT */
export const parseQuicPort = (text: string): number | null =>
  text === 'off' ? null : parseCount(text, 'quic', 0, 65_535);

export const storageFlag: Flag = {
  value: 'URL',
  default: 'embedded:',
  help: 'additional storage in Redis: redis://HOST:PORT, redis+sentinel://HOST,…/NAME or redis+cluster://HOST,…',
};

export const environmentName = (name: string, flag?: Flag): string =>
  flag?.variable ?? `VEDETTE_${name.toUpperCase().replaceAll('-', '_')}`;

/** @throws VedetteError INVALID_ARGUMENT for unknown flags, missing values and invalid files. */
export function parseFlags(command: Command, written: readonly string[], environment: NodeJS.ProcessEnv): Values {
  const known = flagsOf(command);
  const flags: Flags = { ...known, ...Object.fromEntries(command.removedFlags?.map((name) => [name, REMOVED]) ?? []) };
  const args = joinOnOff(written, flags);
  const options = mapValues(flags, ({ value }, name) => ({
    type: value === undefined ? ('boolean' as const) : ('string' as const),
    ...(name === 'help' ? { short: 'h' } : {}),
  }));
  // `-http` would be read as `-h` and further letters.
  const oneDash = args.find((arg) => /^-[a-z]{2}/.test(arg) && Object.hasOwn(flags, arg.slice(1).split('=')[0] ?? ''));
  if (oneDash !== undefined) throw unknownFlag(oneDash, Object.keys(known), command.name);
  const { tokens } = parseArgs({ args: [...args], options, strict: false, allowPositionals: true, tokens: true });
  const given = new Map<string, readonly string[]>();
  const words: string[] = [];
  for (const token of tokens) {
    if (token.kind !== 'option-terminator')
      checkConfusion(command, token.kind === 'option' ? token.rawName : token.value);
    if (token.kind === 'positional') words.push(token.value);
    if (token.kind !== 'option') continue;
    const flag = Object.hasOwn(flags, token.name) ? flags[token.name] : undefined;
    if (flag === undefined) throw unknownFlag(args[token.index] ?? token.rawName, Object.keys(known), command.name);
    // In `--id --grpc ADDR` the value of --id is missing. A value that starts with dashes is written --id=--x.
    const isNextFlag = token.inlineValue !== true && token.value?.startsWith('--') === true;
    if (flag.value !== undefined && (token.value === undefined || token.value === '' || isNextFlag)) {
      throw invalidArgument(token.name, `--${token.name} needs a value: --${token.name} ${flag.value}`);
    }
    if (flag.value === undefined && token.value !== undefined && flag.takesOff !== true)
      throw invalidArgument(token.name, `--${token.name} takes no value`);
    given.set(token.name, withValue(token.name, flag, given.get(token.name) ?? [], token.value ?? 'true'));
  }
  if (words.length > 0 && command.words === undefined)
    throw invalidArgument('words', `vedette ${command.name} takes no ${JSON.stringify(words[0])}; flags begin with --`);
  const file = readConfig(
    given.get('config')?.join() ?? environment[environmentName('config')] ?? command.config,
    flags,
  );

  const sources = [
    (name: string) => given.get(name)?.join(),
    (name: string) => fromEnvironment(name, flags[name], environment),
    (name: string) => file.get(name),
  ];
  function find(name: string): string | undefined {
    if (!Object.hasOwn(flags, name)) return undefined;
    const names = [name, flags[name]?.insteadOf ?? name];
    const source = sources.find((from) => names.some((flagName) => from(flagName) !== undefined));
    return source === undefined ? flags[name]?.default : source(name);
  }
  if (!given.has('help')) {
    for (const [name, flag] of Object.entries(flags)) {
      if (flag.required === true && find(name) === undefined) {
        throw invalidArgument(name, `vedette ${command.name} needs --${name} ${flag.value ?? ''}`.trim());
      }
    }
  }
  return {
    words,
    text(name) {
      const value = find(name);
      if (value === undefined) throw invalidArgument(name, `--${name} is missing`);
      return value;
    },
    optional: find,
    isSet: (name) => sources.some((from) => from(name) !== undefined),
    each: (name) => given.get(name) ?? [find(name) ?? []].flat(),
    switch(name) {
      const value = find(name) ?? 'false';
      const at = ['false', '0', 'no', 'off', 'true', '1', 'yes', 'on'].indexOf(value.toLowerCase());
      if (at < 0) throw invalidArgument(name, `--${name} must be true or false, not ${JSON.stringify(value)}`);
      return at >= 4;
    },
    explain(error) {
      if (!hasCode(error, 'INVALID_ARGUMENT')) return error;
      const { field = '', message } = error;
      const flag = Object.hasOwn(flags, field) ? flags[field] : undefined;
      if (flag === undefined || given.has(field) || fromEnvironment(field, flag, environment) === undefined)
        return error;
      const variable = environmentName(field, flag);
      const named = message.replace(`--${field}`, variable);
      return invalidArgument(field, named === message ? `${variable}: ${message}` : named);
    },
  };
}

/** Makes `--NAME=off` of `--NAME off`, for the switches that take it. */
function joinOnOff(args: readonly string[], flags: Flags): string[] {
  const hasValue = (at: number): boolean =>
    flags[/^--(.+)/.exec(args[at] ?? '')?.[1] ?? '']?.takesOff === true &&
    /^(?:on|off|true|false|yes|no)$/i.test(args[at + 1] ?? '');
  return args.flatMap((arg, at) => (hasValue(at) ? `${arg}=${args[at + 1]}` : hasValue(at - 1) ? [] : arg));
}

/** Returns the values of a flag after it was given once more. */
function withValue(
  name: string,
  { repeats, value: form = '' }: Flag,
  before: readonly string[],
  value: string,
): string[] {
  if (before.length === 0) return [value];
  if (repeats !== true) {
    // A later value may be meant to replace an earlier one. In a list, it is more likely meant to add to it.
    if (form.endsWith(',…') && before.join() !== value)
      process.stderr.write(`warning: only the last --${name} counts; to give several, write --${name} ${form}\n`);
    return [value];
  }
  // Once joined, it would look like the rest of the value before it.
  if (form.includes('=') && !value.includes('='))
    throw invalidArgument(name, `--${name} ${JSON.stringify(value)} should be ${form}`);
  return [...before, value];
}

function checkConfusion({ name, confusion }: Command, word: string): void {
  if (confusion?.words.includes(word) === true)
    throw invalidArgument('words', `vedette ${name} takes no ${JSON.stringify(word)}; ${confusion.hint}`);
}

function unknownFlag(arg: string, known: readonly string[], command: string): VedetteError {
  const [raw = ''] = arg.split('=');
  const name = raw.replace(/^-+/, '').toLowerCase();
  const [only, second] = known.filter((flag) => flag.startsWith(name));
  const near = known.includes(name) ? name : only !== undefined && second === undefined ? only : nearest(name, known);
  const hint = near === undefined ? `vedette ${command} --help lists them` : `did you mean --${near}?`;
  return invalidArgument(raw, `unknown flag ${raw}; ${hint}`);
}

/** The value of `VEDETTE_X`, or the contents of the file named by `VEDETTE_X_FILE`. */
function fromEnvironment(field: string, flag: Flag | undefined, environment: NodeJS.ProcessEnv): string | undefined {
  const name = environmentName(field, flag);
  const direct = environment[name];
  if (direct !== undefined && direct !== '') return direct;
  const path = environment[`${name}_FILE`];
  if (path === undefined || path === '') return undefined;
  try {
    return readTextFile(path).trim();
  } catch (error) {
    throw invalidArgument(field, `${name}_FILE: ${describeError(error)}`);
  }
}

/** For flags with these values, `1e3` in a file is a number. */
const NUMERIC: ReadonlySet<string> = new Set(['N', 'PORT', 'SIZE']);

function readConfig(path: string | undefined, flags: Flags): Map<string, string> {
  const values = new Map<string, string>();
  if (path === undefined) return values;
  const text = readTextFile(path, 'config', { keepsWrongBytes: true });
  let parsed: unknown;
  try {
    parsed = readYaml(text, ([name = '', below]) => below === undefined && NUMERIC.has(flags[name]?.value ?? ''));
  } catch (error) {
    throw invalidArgument('config', `--config ${path}: ${describeError(error)}`);
  }
  if (parsed === null) return values;
  if (typeof parsed !== 'object' || Array.isArray(parsed))
    throw invalidArgument('config', `--config ${path}: the file must contain names and values, as in "name: value"`);
  for (const [name, value] of Object.entries(parsed)) {
    if (!Object.hasOwn(flags, name)) {
      const hint = didYouMean(name, Object.keys(flags), '');
      const [start = ''] = name.split(/[:= ]/);
      const problem =
        start === name ? `unknown name ${JSON.stringify(name)}${hint}` : `write a colon and a space after ${start}`;
      throw invalidArgument('config', `--config ${path}: ${problem}`);
    }
    if (value === null) continue;
    const written = textOf(value, `--config ${path}: ${name}`);
    // In a comment, such bytes do no harm.
    if (written.includes(WRONG_BYTE))
      throw invalidArgument('config', `--config ${path}: ${name} is not UTF-8; save the file as UTF-8`);
    values.set(name, written);
  }
  return values;
}

/** Without quotes, `a,b=c` would look like the start of another pair. Braces protect a comma, too. */
const quotedIfAmbiguous = (value: string): string =>
  /,.*=/s.test(value.replace(/\{[^{}]*\}/g, '')) ? `"${value}"` : value;

/** Converts lists and maps to the form of the command line: `a,b` and `id=address,…`. */
function textOf(value: unknown, where: string): string {
  const isPlain = (item: unknown) => ['string', 'number', 'boolean'].includes(typeof item);
  if (isPlain(value)) return String(value);
  if (Array.isArray(value) && value.every(isPlain)) return value.join(',');
  if (isObject(value) && Object.values(value).every(isPlain))
    return Object.entries(value)
      .map(([key, item]) => `${key}=${quotedIfAmbiguous(String(item))}`)
      .join(',');
  const empty = isObject(value) ? Object.keys(value).find((key) => value[key] === null) : undefined;
  if (empty !== undefined && /^[\w.-]+$/.test(empty))
    throw invalidArgument('config', `${where}: ${empty} has no value; write an empty text as "", and null as "null"`);
  const hint = isObject(value) ? ' of plain values; write a key within a key as OUTER.INNER' : '';
  throw invalidArgument('config', `${where} must be a value, a list or a map${hint}`);
}

/** Returns the same flags with other defaults. That of a switch is `on`. */
export function withDefaults(values: Values, defaults: Readonly<Record<string, string>>): Values {
  const defaultOf = (name: string): string | undefined => (values.isSet(name) ? undefined : defaults[name]);
  return {
    ...values,
    text: (name) => defaultOf(name) ?? values.text(name),
    optional: (name) => defaultOf(name) ?? values.optional(name),
    switch: (name) => defaultOf(name) === 'on' || values.switch(name),
  };
}

export const usageOf = ({ name, words = '' }: Command): string =>
  ['vedette', name, words, '[flags]'].filter((word) => word !== '').join(' ');

/** Reads a flag whose value is `on|off`. */
export function isOn(values: Values, flag: string): boolean {
  const text = values.text(flag);
  // Tools that know YAML 1.1 write `off` in a configuration file as `false`.
  if (/^(?:on|off|true|false)$/i.test(text)) return /^(?:on|true)$/i.test(text);
  throw invalidArgument(flag, `--${flag} must be on or off, not ${JSON.stringify(text)}`);
}

export const JSON_FLAG = { help: 'print JSON, as the HTTP API does' } as const;
