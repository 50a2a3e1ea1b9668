// The agent's side of `vedette read-disks`: reports the page that it writes, while that is fresh.
import { doubtedPage } from '../../../../core/host/disks/known-disks.ts';
import { describeFileError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { OwnPage } from '../scrape/scraper.ts';
import { readTextfile } from '../scrape/textfiles.ts';

const { staleMs, pageEveryMs } = limits.disks;
const STALE = `vedette read-disks has written nothing for ${staleMs / 60_000} minutes`;

export function disksPage(path: string, clock: Clock): Omit<OwnPage, 'job'> {
  let last = '';
  async function textNow(): Promise<string> {
    try {
      const { text, modifiedMs } = await readTextfile(path, limits.scrape.textfileBytesMax);
      last = text;
      return Math.abs(clock.now() - modifiedMs) < staleMs ? text : doubtedPage(text, STALE, clock.now());
    } catch (error) {
      return doubtedPage(last, describeFileError(path, error), clock.now());
    }
  }
  return {
    url: path,
    intervalMs: pageEveryMs,
    async *read() {
      yield await textNow();
    },
  };
}
