// Remembers when the size limit has last removed files before their time, so that a restart does not end the alert.
//
// The note is the name of an empty file, `removed-early.TIME.LIMIT`, because renaming also works on a full disk.
import type { Retention } from '../../../../core/data/history/retention.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { DAY_MS, sizeText } from '../../../../core/base/text/units.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';

const NAME = /^removed-early\.(\d+)\.(\d+)$/;

export class EarlyRemovals {
  /** 0 if nothing was removed early, or the limit was raised since. */
  lastAtMs: Millis;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #retention: Retention;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(disk: Disk, directory: string, retention: Retention) {
    this.#disk = disk;
    this.#directory = directory;
    this.#retention = retention;
    const [, atMs = 0, formerMax = 0] = NAME.exec(this.#find() ?? '') ?? [];
    this.lastAtMs = retention.bytesMax > Number(formerMax) ? 0 : Number(atMs);
  }

  /** At the limit, each new file displaces an old one. So this warns only once a day. */
  note(now: Millis, completeFromMs: Millis, warn: (message: string) => void): void {
    const { bytesMax } = this.#retention;
    this.lastAtMs = now;
    this.#save(`${this.#directory}/removed-early.${Math.round(now)}.${Math.ceil(bytesMax)}`);
    if (now - this.#warnedAt < DAY_MS) return;
    this.#warnedAt = now;
    const since = new Date(completeFromMs).toISOString();
    warn(
      `the history exceeds ${sizeText(bytesMax)} (--retention-bytes), so files are removed early: samples are complete only since ${since}`,
    );
  }

  #find(): string | undefined {
    return this.#disk.list(this.#directory).find((name) => NAME.test(name));
  }

  #save(path: string): void {
    try {
      this.#disk.makeDirectory(this.#directory);
      const before = this.#find();
      if (before === undefined) this.#disk.open(path, 'create').close();
      else this.#disk.rename(`${this.#directory}/${before}`, path);
    } catch {
      // This process still knows it.
    }
  }
}
