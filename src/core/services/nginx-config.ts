// Finds the ports and the `stub_status` pages in the configuration of nginx, so that the agent need not probe for them.
import { limits } from '../limits.ts';

export interface NginxServer {
  /** The words of each `listen`. */
  readonly listens: string[][];
  readonly names: string[];
  /** The paths of its locations with `stub_status`. */
  readonly statusPaths: string[];
}

export interface NginxConfig {
  readonly servers: NginxServer[];
  /** The patterns that the block `http` includes. */
  readonly includes: string[];
}

/** A quote that is never closed ends with the file, so that the text is read only once. */
const TOKEN = /#.*|"(?:[^"\\]|\\[^])*"?|'(?:[^'\\]|\\[^])*'?|[{};]|(?:\$\{\w*\}|\\[^]|[^\s{};])+/g;

/** @param include returns the texts of the files that match a pattern. */
export function parseNginxConfig(text: string, include: (pattern: string) => Iterable<string>): NginxConfig {
  const config: NginxConfig = { servers: [], includes: [] };
  const blocks: string[][] = [];
  const isInServer = () => blocks[0]?.[0] === 'http' && blocks[1]?.[0] === 'server';

  function directive([name, ...words]: string[], depth: number): void {
    const [first = ''] = words;
    if (name === 'include' && blocks.length === 1 && blocks[0]?.[0] === 'http') config.includes.push(first);
    if (name === 'include' && depth < limits.services.includesDeepMax)
      for (const included of include(first)) read(included, depth + 1);
    const server = isInServer() ? config.servers.at(-1) : undefined;
    if (name === 'listen') server?.listens.push(words);
    if (name === 'server_name') for (const word of words) server?.names.push(word);
    const path =
      name === 'stub_status' ? /^location (?:= ?|\^~ ?)?(\/[\w./-]*)$/.exec(blocks.at(-1)?.join(' ') ?? '') : null;
    if (path?.[1] !== undefined) server?.statusPaths.push(path[1]);
  }

  function read(file: string, depth: number): void {
    let words: string[] = [];
    for (const [token] of file.matchAll(TOKEN)) {
      if (token.startsWith('#')) continue;
      if (token === ';') directive(words, depth);
      else if (token === '}') blocks.pop();
      else if (token !== '{') words.push(/^["']/.test(token) ? token.slice(1, -1) : token);
      else if (blocks.push(words) === 2 && isInServer())
        config.servers.push({ listens: [], names: [], statusPaths: [] });
      if (/^[{};]$/.test(token)) words = [];
    }
  }

  read(text, 0);
  return config;
}
