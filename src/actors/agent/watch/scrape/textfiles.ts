// Makes a page of metrics from the *.prom files of a directory, as node_exporter's textfile collector does, and with the same two metrics about
// the files. A file with a wrong line is left out whole, because its script may have failed halfway.
import { constants } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { decodeText } from '../../../../core/base/text/decode-text.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { readSample, readSeries } from '../../../../core/data/protocols/scrape/exposition.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { each, type Work } from '../../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../../streams/run-work.ts';
import { quoteLabel } from '../../../../core/base/text/escapes.ts';

const { textfileBytesMax } = limits.scrape;
/** Units of work (core/base/work.ts) to check a line. */
const LINE_UNITS = 2_000;

/** Returns a function that gives the pieces of the page. @param report takes the problems of each reading, or ''. */
export function textfilePage(
  directory: string,
  report: (problem: string) => void,
): (pace: Pace) => AsyncIterable<string> {
  /** The texts that passed the check at the last reading. Most files change rarely. */
  let checked = new Set<string>();
  return async function* (pace) {
    const problems: string[] = [];
    const passed = new Set<string>();
    let room: number = textfileBytesMax;
    let times = '# TYPE node_textfile_mtime_seconds gauge\n';
    const names = await readdir(directory).catch((error: unknown) => {
      problems.push(describeError(error));
      return [];
    });
    for (const name of names.filter((file) => file.endsWith('.prom')).sort()) {
      const path = join(directory, name);
      try {
        const { text, size, modifiedMs } = await readTextfile(path, room);
        if (!checked.has(text)) await runPaced(check(text), pace);
        passed.add(text);
        room -= size;
        times += `node_textfile_mtime_seconds{file=${quoteLabel(path)}} ${Math.floor(modifiedMs / 1000)}\n`;
      } catch (error) {
        problems.push(`${JSON.stringify(name)} is left out: ${describeError(error)}`);
      }
    }
    checked = passed;
    report(problems.slice(0, 5).join('; '));
    // These come first, so that no limit cuts them off.
    yield `# TYPE node_textfile_scrape_error gauge\nnode_textfile_scrape_error ${Number(problems.length > 0)}\n${times}`;
    for (const text of passed) yield `${text}\n`;
  };
}

/**
 * Returns a piece of that page as another scraper needs it. Prometheus fails a whole page for a carriage return or a wrong comment, which
 * our reader passes over.
 */
export function strictLines(piece: string): string {
  const lines = piece.split('\n').map((line) => line.trim());
  return `${lines.filter((line) => /^[^#]|^# TYPE [a-zA-Z_:][\w:]* (?:counter|gauge|histogram|summary)$/.test(line)).join('\n')}\n`;
}

/** @param room the bytes that the earlier files have left. */
export async function readTextfile(
  path: string,
  room: number,
): Promise<{ text: string; size: number; modifiedMs: number }> {
  // Opening a named pipe would wait for a writer.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const stats = await file.stat();
    if (!stats.isFile()) throw new Error('it is not a regular file');
    if (stats.size > room)
      throw new Error(`it has ${sizeText(stats.size)}; all files together may have ${sizeText(textfileBytesMax)}`);
    return { text: decodeText(await file.readFile(), basename(path)), size: stats.size, modifiedMs: stats.mtimeMs };
  } finally {
    await file.close();
  }
}

function* check(text: string): Work<void> {
  yield* each(text.split('\n').entries(), LINE_UNITS, ([at, line]) => {
    const problem = problemOf(line.trim());
    if (problem !== '') throw new Error(`line ${at + 1} is ${JSON.stringify(line.slice(0, 100))}: ${problem}`);
  });
}

function problemOf(line: string): string {
  if (line === '' || line[0] === '#') return '';
  const sample = readSample(line);
  if (typeof sample === 'string') return sample;
  if (sample.time !== null) return 'it must not have a timestamp';
  const labels = readSeries(sample.series);
  return typeof labels === 'string' ? labels : '';
}
