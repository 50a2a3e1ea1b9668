// Translates stack traces to places in the TypeScript source. Source maps are read only when there is a trace to print: Node's own support
// reads them all at the start, which takes a tenth of a broker's start-up time.
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { packageRoot } from './package-root.ts';

/**
 * A module is named by its URL. A file of the bundle is named by its path, which may have spaces and parentheses. In the code cache, that
 * path begins at the package.
 */
const PLACE = /(file:\/\/[^\s()]+\.js|(?<=^\s+at (?:async )?|^\s+at [^(]* \()(?:dist)?\/.+\.cjs):(\d+):(\d+)/gm;

export function mapStackToSources(stack: string): string {
  return stack.replace(PLACE, (place, file: string, line: string, column: string) => {
    try {
      const url = file.startsWith('/') ? pathToFileURL(file) : new URL(file, packageRoot);
      return sourcePlace(url.href, Number(line) - 1, Number(column) - 1) ?? place;
    } catch {
      // Files of other packages have no source map.
      return place;
    }
  });
}

/** Line and column are counted from 0, as in source maps. */
function sourcePlace(file: string, line: number, column: number): string | null {
  const payload = JSON.parse(readFileSync(`${fileURLToPath(file)}.map`, 'utf8')) as SourceMapPayload;
  const found = new SourceMap(payload).findEntry(line, column);
  if (!('originalSource' in found) || !found.originalSource) return null;
  const { originalSource, originalLine, originalColumn } = found;
  return `${fileURLToPath(new URL(originalSource, file))}:${originalLine + 1}:${originalColumn + 1}`;
}
