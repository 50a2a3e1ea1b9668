// Checks the rules for imports and I/O in docs/architecture.md (laws 1, 4, 6 and 9):
//
//   1  src/machines and src/core do no I/O; machines do not invoke, spawn or send to actors
//   4  only src/cli and scenarios/engine/live create transports, and only transports import packages for networks and servers
//   6  imports go one way: core ← machines ← streams ← actors ← scenarios, cli; web imports only the client, the types of
//      the HTTP API and the files in shared-with-pages.mjs; the client imports no code of the server; folders.mjs has the order within src/actors and src/core
//   9  only the port adapters use timers, clocks and random numbers of the system
//
// It also checks that no folder is crowded, that one file asks for the operating system, that pages make their links and requests in the one way that works under a base path and ask for data only through web/src/answers, and that servers parse URLs only with
// src/core/base/net/url.ts.
//
// `node scripts/walls.mjs [DIR]` checks DIR (default: the repository), and exits with 1 if there is an error. oxlint checks for import cycles
// and unhandled promises.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { COUNTED, ENTRIES_MAX, ORDERS, OTHER_ENTRIES_MAX } from './folders.mjs';
import { SHARED_WITH_PAGES } from './shared-with-pages.mjs';

const root = resolve(process.argv[2] ?? dirname(dirname(fileURLToPath(import.meta.url))));

/** The folders in order. Each may import itself and those before it. */
const FOLDERS = ['src/core', 'src/machines', 'src/streams', 'src/actors', 'scenarios', 'src/cli'];
/** These folders get their data from the reader, and do not know where it is kept. */
const QUERY_FOLDERS = [
  'src/actors/query/queries/',
  'src/actors/query/explain/',
  'src/actors/query/promql/',
  'src/actors/alerts/',
];
const BEHIND_READER = /^src\/actors\/\w+\/(?:history|redis|pool|shard\/window|reader(?!\/reader\.ts))\//;
const WINDOW = /[sS]hard\??\.window\b|\bwindow\??\.(?:read|select|list|schemas|newest|hostIds)\b/;
/** The maps of a store. Only its shard, and the writer of Redis that follows the shard's log, may use them. */
const STORE_MAPS = /\b(?:window|series|store)\??\.(?:hosts\.(?:get|has|keys|values|forEach)|index)\b/;
const STORE_READERS = ['src/actors/query/', 'src/actors/storage/history/', 'src/actors/features/'];
/** The pages may import this file with `import type`, which leaves nothing in their bundle. */
const API_TYPES = 'src/actors/base/api/table/json.ts';
/** The client also runs in browsers. Only its entry for Node.js may import more than this. */
const CLIENT = 'src/client/';
const CLIENT_FOR_NODE = 'src/client/node.ts';
const CLIENT_IMPORTS = ['rxjs', 'src/core/data/model/names.ts', 'src/core/data/protocols/wire-reader.ts'];
/** Folders without I/O, with the packages that they may import. */
const PURE_PACKAGES = {
  'src/core': ['@prometheus-io/lezer-promql', 're2js'],
  'src/machines': ['xstate'],
};
/** Only these files may import the generated messages. */
const PROTO_FILES = /^src\/core\/data\/proto\//;
/** Packages that use the network, and the files that may import them. */
const OUTSIDE_PACKAGES = /^(?:@grpc\/|ws$|ioredis$|node:(?:net|http|http2|https|tls|dgram|child_process)$)/;
const OUTSIDE_ADAPTERS = ['src/actors/transports/', 'src/actors/base/stores/', 'src/cli/', 'scenarios/engine/live/'];

/** The adapters of the real clock, disk and network: only these files may use timers, clocks and random numbers of the system. */
const ADAPTERS = [
  'src/streams/time/real-clock.ts',
  'src/actors/transports/',
  'src/actors/base/stores/disk/node-disk.ts',
  'src/actors/base/stores/disk/node-lock.ts',
  'src/actors/base/stores/user-file.ts',
  'scenarios/engine/live/',
  // The runner measures its real speed.
  'scenarios/engine/sim/main.ts',
  'scenarios/engine/sim/fuzz/fuzz-command.ts',
  // Its text runs in browsers.
  'src/actors/features/status-pages/script.ts',
  // The only place of the simulated world that waits for real promises.
  'scenarios/engine/world/promises.ts',
];
const TIMELESS_FOLDERS = ['src/core/', 'src/machines/', 'src/streams/', 'src/actors/', 'scenarios/engine/'];
const TIME_AND_RANDOM = new RegExp(
  [
    /\b(?:setTimeout|setInterval|setImmediate|queueMicrotask|nextTick|hrtime)\b/,
    /\bperformance\b(?!['"\]])/,
    /\bDate\.now\b|\bnew Date\(\s*\)|(?<!new )\bDate\(/,
    /\bprocess\.(?:uptime|cpuUsage)\b|\bAbortSignal\.timeout\b|\bAtomics\.wait/,
    /\bMath\.random\b|\b(?:randomUUID|randomBytes|randomInt|randomFill|randomFillSync|getRandomValues)\b/,
    /['"](?:node:)?(?:timers(?:\/promises)?|perf_hooks)['"]/,
  ]
    .map(({ source }) => source)
    .join('|'),
);
const RXJS_TIMERS =
  /import\s*(?:type\s*)?\{[^}]*\b(interval|timer|delay|delayWhen|bufferTime|debounceTime|throttleTime|auditTime|sampleTime|windowTime|timeout|timeoutWith|timestamp|timeInterval|animationFrames|asyncScheduler|asapScheduler|queueScheduler|animationFrameScheduler|retry|repeat)\b[^}]*\}\s*from\s*['"]rxjs/;
/** These subscribe to their source by themselves, and catch what `consume` passes to the sender. */
const RXJS_SHARING = /import\s*\{[^}]*\b(share\w*|connect|connectable|multicast|publish\w*)\b[^}]*\}\s*from\s*['"]rxjs/;
const RXJS_WHOLE = /import\s*\*\s*as\s+\w+\s+from\s*['"]rxjs/;
const LIVE_ACTORS =
  /\binvoke\s*:|\b(?:spawn|spawnChild|sendTo|sendParent|forwardTo|stopChild|createActor|fromPromise|fromObservable|fromCallback)\s*\(/;
/** Globals that do I/O. */
const IO_GLOBALS =
  /(?<![.\w'])(?:process|Buffer|console|globalThis)\s*[.([]|\bfetch\s*\(|\bnew (?:WebSocket|Worker)\b|\brequire\s*\(/;
/** Machines must not use promises, because their continuations cannot be cancelled. */
const PROMISES = /\bnew Promise\b|\bPromise\.|\basync\b|\bawait\b/;
/** The dashboard may be under a base path. Only these files make addresses by themselves. */
const ADDRESS_FILES = [
  'web/src/frame/address.ts',
  'web/src/frame/base-path.ts',
  'web/src/login.ts',
  'web/src/parts/api.ts',
  'web/src/stream/',
];
const BARE_LINK = /\bhref=(?!\{link\()|\b(?:action|src)=\{?["'`]\//;
const OWN_ADDRESS = /\blocation\.(?:origin|pathname|assign|replace|href\s*=(?!=))|\bhistory\.(?:push|replace)State\b/;
const OWN_REQUEST = /(?<![.\w])fetch\(|\bnew (?:WebSocket|EventSource)\b/;
/** A loader or a poll of a page's own would decide for itself what a missing or old answer means. */
const OWN_LOADER = /\b(?:createResource|createLoader|createPolled|setInterval)\b|(?<![.\w])poll\(|@tanstack\//;
/** The files that make answers, and the clocks of the pages. */
const LOADER_FILES = ['web/src/answers/read.ts', 'web/src/parts/now.ts', 'web/src/stream/connection.ts'];
const USE_ANSWERS = 'ask with createAnswer of web/src/answers/read.ts, or read the clock of web/src/parts/now.ts';
/** These parse a host of any length. The URL of one of the program's own files has none. */
const BARE_URL =
  /\bnew URL\((?!.*(?:import\.meta\.url|packageRoot))|\bURL\.(?:canParse|parse)\b|\bdomainTo\w+|\bz\.(?:url|httpUrl)\(/;
const URL_FILES = ['src/core/base/net/url.ts', 'src/actors/base/stores/'];
const VARINT = /\/ (?:128|0x80)\)|\*= (?:128|0x80)\b|& (?:127|0x7f)\b/;
const VARINT_FILE = 'src/core/base/varint.ts';
const EVICTION = /\.size (?:>=?|===) [^=]*\) [\w.#]+\.clear\(\)|\.delete\((?:oldest\)|.*\.next\(\)\.value)/;
const EVICTION_FILE = 'src/core/base/bounded-map.ts';
const REPLACING = /\bwriteFile(?:Sync)?\(`[^`]*\.(?:new|next|tmp)`|\bnewPath = `/;
const REPLACING_FILE = 'src/actors/base/stores/disk/disk.ts';
/** A class with `^`, `$` and `|` whose matches get a backslash; and the escape of a line break. */
const REGEXP_ESCAPE = /\(\/\[(?=\S*\^)(?=\S*\$)(?=\S*\|)\S*\]\/\w*, '\\\\\$&'/;
const LABEL_ESCAPE = /replaceAll\('\\n', (?:'\\\\n'|String\.raw)/;
const ESCAPES_FILE = 'src/core/base/text/escapes.ts';
const GLOB = /\.replace(?:All)?\((?:'\*'|\/\\\*\+?\/g), '\.\*'\)/;
const PLATFORM = /\bprocess\.platform\b/;
const PLATFORM_FILE = 'src/actors/base/stores/platform.ts';

const IMPORTS =
  /(?:import|export)\s[^;'"]*?from\s*['"]([^'"]+)['"]|import\s*['"]([^'"]+)['"]|import\(\s*['"]([^'"]+)['"]\s*\)/g;

const problems = [];
const complain = (file, line, what) => problems.push(`${file}:${line}  ${what}`);

function* sources(directory) {
  if (!existsSync(directory)) return;
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory() && !['node_modules', 'dist', 'gen'].includes(entry.name)) yield* sources(path);
    else if (/\.[cm]?[jt]sx?$/.test(entry.name)) yield path;
  }
}

const folderOf = (file) => FOLDERS.find((folder) => file.startsWith(`${folder}/`));
const isIn = (file, places) => places.some((place) => file.startsWith(place));
const lineOf = (text, index) => text.slice(0, index).split('\n').length;
/** Removes comments, but keeps the line numbers. */
const withoutComments = (text) =>
  text.replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' ')).replace(/(^|[^:'"`])\/\/.*$/gm, '$1');

/** Returns the folder of a file in its order, and the number of its step. Undefined if it has no place. */
function placeOf(file) {
  const top = folderOf(file);
  for (const [step, folders] of ORDERS[top]?.entries() ?? []) {
    const folder = folders.find((one) => file.startsWith(`${top}/${one}/`));
    if (folder !== undefined) return { folder, step };
  }
  return undefined;
}

function checkEntries(folder) {
  if (!existsSync(join(root, folder))) return;
  const entries = readdirSync(join(root, folder), { withFileTypes: true }).filter(({ name }) => !name.startsWith('.'));
  const max = OTHER_ENTRIES_MAX[folder] ?? ENTRIES_MAX;
  if (entries.length > max)
    problems.push(`${folder}  has ${entries.length} entries, and may have ${max}: group them by subject`);
  else if (max > ENTRIES_MAX && entries.length < max)
    problems.push(`${folder}  has only ${entries.length} entries now: lower its limit in scripts/folders.mjs`);
  for (const entry of entries) if (entry.isDirectory()) checkEntries(`${folder}/${entry.name}`);
}

function checkPackage(file, line, target) {
  const pure = PURE_PACKAGES[folderOf(file)];
  if (file.startsWith('web/') && /^zod\b/.test(target)) {
    complain(file, line, `law 6: web must not import ${target}`);
  } else if (file.startsWith(CLIENT)) {
    if (file !== CLIENT_FOR_NODE && !CLIENT_IMPORTS.includes(target))
      complain(file, line, `law 6: the client runs in browsers, and must not import ${target}`);
  } else if (target.startsWith('protobufjs')) {
    if (file.startsWith('src/') && !PROTO_FILES.test(file))
      complain(file, line, `law 1: only src/core/data/proto may import ${target}`);
  } else if (pure !== undefined && !pure.includes(target)) {
    complain(file, line, `law 1: ${folderOf(file)} must not import ${target}`);
  } else if (folderOf(file) !== undefined && OUTSIDE_PACKAGES.test(target) && !isIn(file, OUTSIDE_ADAPTERS)) {
    complain(file, line, `law 4: only actors/transports and actors/base/stores may import ${target}`);
  }
}

function checkFile(file, line, target, isTypes) {
  const isShared = (isTypes && target === API_TYPES) || (target.startsWith(CLIENT) && target !== CLIENT_FOR_NODE);
  const isOfPages = target.startsWith('web/') || target.endsWith('.md?raw');
  if (file.startsWith('web/') && !isOfPages && !isShared && !SHARED_WITH_PAGES.includes(target))
    complain(
      file,
      line,
      `law 6: web must not import ${target}; only the client, the files in scripts/shared-with-pages.mjs, and "import type" from ${API_TYPES}`,
    );
  if (SHARED_WITH_PAGES.includes(file) && !isTypes && !SHARED_WITH_PAGES.includes(target))
    complain(
      file,
      line,
      `law 6: the pages import this file, so ${target} must be in scripts/shared-with-pages.mjs, too`,
    );
  if (file.startsWith(CLIENT) && !isShared && !CLIENT_IMPORTS.includes(target))
    complain(file, line, `law 6: the client must not import ${target}`);
  const folder = folderOf(file);
  if (folder === undefined || target.startsWith('gen/services/')) return;
  const targetFolder = folderOf(target);
  if (target.startsWith('gen/')) {
    if (!PROTO_FILES.test(file))
      complain(file, line, `law 6: import generated messages from src/core/data/proto/proto.ts`);
  } else if (targetFolder === undefined) {
    complain(file, line, `law 6: ${folder} must not import ${target}`);
  } else if (FOLDERS.indexOf(targetFolder) > FOLDERS.indexOf(folder)) {
    complain(file, line, `law 6: ${folder} must not import ${targetFolder}`);
  }
  const from = placeOf(file);
  const to = placeOf(target);
  if (folder === targetFolder && to?.step > from?.step)
    complain(file, line, `law 6: ${from.folder} must not import ${to.folder}, which is above it in ${folder}`);
  if (isIn(file, QUERY_FOLDERS) && BEHIND_READER.test(target))
    complain(file, line, `law 6: a query must read through actors/query/reader/reader.ts, not ${target}`);
  if (!isTypes && target.startsWith('src/actors/transports/') && !isIn(file, OUTSIDE_ADAPTERS))
    complain(file, line, `law 4: only cli and scenarios/engine/live may create ${target}`);
}

function checkImports(file, text) {
  for (const match of text.matchAll(IMPORTS)) {
    const target = match[1] ?? match[2] ?? match[3];
    const line = lineOf(text, match.index);
    if (!target.startsWith('.')) {
      checkPackage(file, line, target);
      continue;
    }
    const path = relative(root, resolve(root, dirname(file), target));
    checkFile(file, line, path.split(sep).join('/'), /^(?:import|export)\s+type\b/.test(match[0]));
  }
}

function checkLines(file, text) {
  const isTimeless = isIn(file, TIMELESS_FOLDERS) && !isIn(file, ADAPTERS);
  const isMachine = file.startsWith('src/machines/');
  const isPure = isMachine || file.startsWith('src/core/');
  const isPage = file.startsWith('web/src/') && !isIn(file, ADDRESS_FILES);
  const getsUrls = isIn(file, ['src/core/', 'src/actors/']) && !isIn(file, URL_FILES);
  const rules = [
    [getsUrls, BARE_URL, (found) => `law 7: use toUrl, parseUrl or isUrl of src/core/base/net/url.ts, not ${found}`],
    [isPage, BARE_LINK, () => 'base path: write href={link(…)}, with link from web/src/frame/address.ts'],
    [isPage, OWN_ADDRESS, (found) => `base path: use path, go or dashboardUrl of frame/address.ts, not ${found}`],
    [isPage, OWN_REQUEST, (found) => `base path: use request of web/src/parts/api.ts, not ${found}`],
    [file.startsWith('web/src/') && !isIn(file, LOADER_FILES), OWN_LOADER, (found) => `${USE_ANSWERS}, not ${found}`],
    [isTimeless, TIME_AND_RANDOM, (found) => `law 9: only port adapters may use ${found}; use a Clock or a Random`],
    [file !== PLATFORM_FILE, PLATFORM, (found) => `use ${PLATFORM_FILE} instead of ${found}`],
    [file !== VARINT_FILE, VARINT, () => `use ${VARINT_FILE} to read or write a varint`],
    [file !== EVICTION_FILE, EVICTION, () => `use BoundedMap of ${EVICTION_FILE} to limit a map`],
    [file !== REPLACING_FILE, REPLACING, () => 'use replaceFile or replaceNodeFile of src/actors/base/stores/disk'],
    [file !== ESCAPES_FILE, REGEXP_ESCAPE, () => `use escapeRegExp of ${ESCAPES_FILE}`],
    [file !== ESCAPES_FILE, LABEL_ESCAPE, () => `use quoteLabel or escapeLabel of ${ESCAPES_FILE}`],
    [true, GLOB, () => 'use compileGlob or globPattern of src/core/data/model/names.ts'],
    [isPure, IO_GLOBALS, (found) => `law 1: ${found} does I/O; use events and effects instead`],
    [isIn(file, QUERY_FOLDERS), WINDOW, (found) => `law 6: use actors/query/reader/reader.ts instead of ${found}`],
    [
      isIn(file, STORE_READERS),
      STORE_MAPS,
      (found) => `use the methods in src/core/data/series/store.ts instead of ${found}`,
    ],
    [isMachine, PROMISES, (found) => `law 1: machines must not use promises (${found})`],
    [isMachine, LIVE_ACTORS, (found) => `law 1: machines must not use ${found}`],
  ];
  text.split('\n').forEach((line, at) => {
    for (const [applies, pattern, what] of rules) {
      const found = applies ? pattern.exec(line) : null;
      if (found !== null) complain(file, at + 1, what(found[0]));
    }
  });
  if (!isTimeless) return;
  const timer = RXJS_TIMERS.exec(text);
  if (timer !== null)
    complain(file, lineOf(text, timer.index), `law 9: ${timer[1]} of rxjs uses timers; use src/streams instead`);
  const sharing = RXJS_SHARING.exec(text);
  if (sharing !== null)
    complain(
      file,
      lineOf(text, sharing.index),
      `${sharing[1]} of rxjs keeps exceptions from the sender; consume the stream into a Channel of src/streams/channel.ts`,
    );
  const whole = RXJS_WHOLE.exec(text);
  if (whole !== null) complain(file, lineOf(text, whole.index), 'law 9: import from rxjs by name');
}

let files = 0;
for (const folder of ['src', 'scenarios', 'web']) {
  for (const path of sources(join(root, folder))) {
    const file = relative(root, path).split(sep).join('/');
    const text = withoutComments(readFileSync(path, 'utf8'));
    files++;
    if (folderOf(file) in ORDERS && placeOf(file) === undefined)
      complain(
        file,
        1,
        `law 6: its folder has no place in the order of ${folderOf(file)}; add it to scripts/folders.mjs`,
      );
    checkImports(file, text);
    checkLines(file, text);
  }
}
COUNTED.forEach(checkEntries);
for (const problem of problems) console.error(problem);
console.error(
  problems.length === 0 ? `imports: checked ${files} files, no problems` : `imports: ${problems.length} problems`,
);
process.exit(problems.length === 0 ? 0 : 1);
