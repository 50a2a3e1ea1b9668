// Serves the files of the web pages from memory. All are read together at the first request, so they are of one build, and
// no path can lead to another file.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { extname, join, relative, sep } from 'node:path';
import { gzipSync } from 'node:zlib';

export interface StaticFiles {
  /** True for the login pages and the files that they need. They are served without a token. */
  isOpen(path: string): boolean;
  /**
   * Returns false if there is no such file or page, and the client is not a browser. A browser then gets index.html with status 404,
   * which shows an error and a link to the home page.
   */
  serve(path: string, request: IncomingMessage, response: ServerResponse): boolean;
}

const TYPES: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.webp': 'image/webp',
  '.woff2': 'font/woff2',
};

interface File {
  readonly bytes: Buffer;
  /** Made at the first request, because most files are never asked for. */
  gzipped?: Buffer;
  readonly type: string;
  readonly tag: string;
  /** True for files in assets/. Their names contain a hash of the content, so they never change. */
  readonly immutable: boolean;
}

/** @param pages patterns for the paths that show index.html. */
export function openStaticFiles(directory: string, pages: readonly RegExp[], basePath = ''): StaticFiles {
  let files: StaticFiles | undefined;
  const read = (): StaticFiles => (files ??= readFiles(directory, pages, basePath));
  return {
    isOpen: (path) => read().isOpen(path),
    serve: (path, request, response) => read().serve(path, request, response),
  };
}

function readFiles(directory: string, pages: readonly RegExp[], basePath: string): StaticFiles {
  const files = new Map<string, File>();
  const walk = (path: string) => {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      const full = join(path, entry.name);
      if (entry.isDirectory()) walk(full);
      else if (entry.isFile()) {
        const urlPath = `/${relative(directory, full).split(sep).join('/')}`;
        files.set(urlPath, load(full, urlPath, basePath));
      }
    }
  };
  if (existsSync(directory)) walk(directory);
  const assetsOf = (page: string): string[] =>
    files
      .get(`${page}.html`)
      ?.bytes.toString('utf8')
      .replaceAll(`"${basePath}/`, '"/')
      .match(/\/assets\/[^"]+/g) ?? [];
  const openPaths = new Set(['/login', '/login-link'].flatMap((page) => [page, ...assetsOf(page)]));
  return {
    isOpen: (path) => openPaths.has(path),
    serve(path, request, response) {
      const isPage = pages.some((page) => page.test(path.replace(/(.)\/$/, '$1')));
      const isBrowser = /\btext\/html\b/.test(request.headers.accept ?? '');
      const file =
        files.get(path) ?? files.get(`${path}.html`) ?? (isPage || isBrowser ? files.get('/index.html') : undefined);
      if (file === undefined) return false;
      if (!isPage && !files.has(path) && !files.has(`${path}.html`)) response.statusCode = 404;
      respond(file, request, response);
      return true;
    },
  };
}

/** The build refers to its files by relative paths, but index.html is served at paths of any depth. */
function placePage(html: string, basePath: string): string {
  return html
    .replaceAll('"./assets/', `"${basePath}/assets/`)
    .replace('<meta name="base-path" content=""', `<meta name="base-path" content="${basePath}"`);
}

function load(path: string, urlPath: string, basePath: string): File {
  const built = readFileSync(path);
  const bytes = extname(path) === '.html' ? Buffer.from(placePage(built.toString('utf8'), basePath)) : built;
  return {
    bytes,
    type: TYPES[extname(path)] ?? 'application/octet-stream',
    tag: `"${createHash('sha256').update(bytes).digest('base64url').slice(0, 16)}"`,
    immutable: urlPath.startsWith('/assets/'),
  };
}

function respond(file: File, request: IncomingMessage, response: ServerResponse): void {
  response.setHeader('ETag', file.tag);
  response.setHeader('Cache-Control', file.immutable ? 'public, max-age=31536000, immutable' : 'no-cache');
  response.setHeader('X-Content-Type-Options', 'nosniff');
  // Prevents clickjacking: other sites cannot show these pages in a frame.
  response.setHeader('X-Frame-Options', 'DENY');
  response.setHeader('Content-Security-Policy', "frame-ancestors 'none'");
  if (request.headers['if-none-match'] === file.tag) {
    response.statusCode = 304;
    response.end();
    return;
  }
  const gzip = /\bgzip\b/.test(String(request.headers['accept-encoding'] ?? ''));
  const body = gzip ? (file.gzipped ??= gzipSync(file.bytes)) : file.bytes;
  response.setHeader('Content-Type', file.type);
  response.setHeader('Vary', 'Accept-Encoding');
  if (gzip) response.setHeader('Content-Encoding', 'gzip');
  response.setHeader('Content-Length', body.length);
  response.end(request.method === 'HEAD' ? undefined : body);
}
