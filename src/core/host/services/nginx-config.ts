// Finds the ports, the upstreams and the `stub_status` pages in the configuration of nginx, so that the agent need not probe for them.
import { cached } from '../../base/cached.ts';
import { limits } from '../../base/limits.ts';
import { exampleOf } from './pattern-example.ts';

export interface NginxServer {
  /** The words of each `listen`. */
  readonly listens: string[][];
  readonly names: string[];
  /** A path for each location with `stub_status`, as in a URL. */
  readonly statusPaths: string[];
  /** True with `ssl on`, which nginx knows before version 1.25. */
  hasTls?: boolean;
}

export interface NginxConfig {
  readonly servers: NginxServer[];
  /** The patterns that the block `http` includes. */
  readonly includes: string[];
  workerConnections: number;
  /** The argument of each `proxy_pass` and its like. */
  readonly passes: Set<string>;
  /** The addresses of each block `upstream`. */
  readonly groups: Map<string, string[]>;
}

/** A quote that is never closed ends with the file, so that the text is read only once. */
const TOKEN = /#.*|"(?:[^"\\]|\\[^])*"?|'(?:[^'\\]|\\[^])*'?|[{};]|(?:\$\{\w*\}|\\[^]|[^\s{};])+/g;

/** Lua has other comments and quotes, and its `#` is an operator. */
const LUA_TOKEN = /(?:--)?\[(={0,9})\[[^]*?(?:\]\1\]|$)|--.*|"(?:[^"\\\n]|\\[^])*"?|'(?:[^'\\\n]|\\[^])*'?|[{}]/g;

/** Returns the place after the block of Lua that is open at `from`. */
function endOfLua(file: string, from: number): number {
  const tokens = Object.assign(new RegExp(LUA_TOKEN), { lastIndex: from });
  for (let depth = 1; depth > 0; ) {
    const [token] = tokens.exec(file) ?? [];
    if (token === undefined) return file.length;
    depth += Number(token === '{') - Number(token === '}');
  }
  return tokens.lastIndex;
}

/** Unlike `encodeURIComponent`, it takes half of a surrogate pair. */
const escaped = (character: string): string =>
  Array.from(new TextEncoder().encode(character), (byte) => `%${byte.toString(16).padStart(2, '0')}`).join('');

/** @param block the words before its brace. */
function pathIn([name, ...words]: readonly string[]): string | undefined {
  if (name === 'server') return '/';
  const [, modifier = '', written = ''] = /^(=|\^~|~\*?)? ?(.*)$/s.exec(words.join(' ')) ?? [];
  const path = modifier.startsWith('~') ? exampleOf(written).replace(/^\/?/, '/') : written;
  if (name !== 'location' || !path.startsWith('/')) return undefined;
  return path.replaceAll(/[^\w./~:@=+,-]/gu, escaped);
}

/** @param include returns the texts of the files that match a pattern. */
export function parseNginxConfig(text: string, include: (pattern: string) => Iterable<string>): NginxConfig {
  const config: NginxConfig = {
    servers: [],
    includes: [],
    workerConnections: 512,
    passes: new Set(),
    groups: new Map(),
  };
  const blocks: string[][] = [];
  const isInServer = () => blocks[0]?.[0] === 'http' && blocks[1]?.[0] === 'server';

  function directive([name, ...words]: string[], depth: number): void {
    const [first = ''] = words;
    if (name === 'include' && blocks.length === 1 && blocks[0]?.[0] === 'http') config.includes.push(first);
    if (name === 'include' && depth < limits.services.includesDeepMax)
      for (const included of include(first)) read(included, depth + 1);
    if (name === 'worker_connections') config.workerConnections = Number(first);
    if (/^(?:proxy|fastcgi|uwsgi|scgi|grpc)_pass$/.test(name ?? '')) config.passes.add(first);
    const [block, group = ''] = blocks.at(-1) ?? [];
    if (name === 'server' && block === 'upstream' && !words.includes('down'))
      cached(config.groups, group, () => []).push(first);
    const server = isInServer() ? config.servers.at(-1) : undefined;
    if (name === 'listen') server?.listens.push(words);
    if (name === 'server_name') for (const word of words) server?.names.push(word);
    if (name === 'ssl' && server !== undefined) server.hasTls = first === 'on';
    const path = name === 'stub_status' ? pathIn(blocks.at(-1) ?? []) : undefined;
    if (path !== undefined) server?.statusPaths.push(path);
  }

  function read(file: string, depth: number): void {
    let words: string[] = [];
    const tokens = new RegExp(TOKEN);
    for (let token = tokens.exec(file)?.[0]; token !== undefined; token = tokens.exec(file)?.[0]) {
      if (token.startsWith('#')) continue;
      if (token === ';') directive(words, depth);
      else if (token === '}') blocks.pop();
      else if (token !== '{') words.push(/^["']/.test(token) ? token.slice(1, -1) : token);
      else if (words[0]?.endsWith('_by_lua_block')) tokens.lastIndex = endOfLua(file, tokens.lastIndex);
      else if (blocks.push(words) === 2 && isInServer())
        config.servers.push({ listens: [], names: [], statusPaths: [] });
      if (/^[{};]$/.test(token)) words = [];
    }
  }

  read(text, 0);
  return config;
}
