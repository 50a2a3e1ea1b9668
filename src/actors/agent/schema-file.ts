// The file of a schema table (schema-table.ts). A new schema is appended (schema-changes.ts). After a start, and when most of the file is no
// longer needed, it is written as schemas.new, synced and renamed.
import { describeError, hasCode } from '../../core/base/errors.ts';
import { type Disk, type DiskFile, replaceFile } from '../base/stores/disk/disk.ts';
import { setAside, unusableText } from '../base/stores/queue/queue-files.ts';
import type { DiskWithTail } from '../base/stores/queue/queue-tails.ts';
import { decodeFile, type StoredSchema } from './schema-changes.ts';

export type SchemaDisk = Disk & Partial<Pick<DiskWithTail, 'isTailRefused'>>;

export interface FoundSchemas {
  readonly schemas: readonly StoredSchema[];
  readonly nextId: number;
  readonly isDamaged: boolean;
  /** It cannot be read, or has a newer format. */
  readonly isUnusable: boolean;
}

/** Returns the schemas that can be read. */
function readSchemas(disk: Disk, path: string, warn: (message: string) => void): FoundSchemas {
  const nothing = { schemas: [], nextId: 1, isDamaged: false, isUnusable: false };
  if (!disk.exists(path)) return nothing;
  let file: DiskFile | null = null;
  let bytes: Uint8Array | null = null;
  try {
    file = disk.open(path, 'read');
    bytes = file.readSync(0, file.size());
    const { schemas, nextId, damagedBytes } = decodeFile(bytes, path);
    if (damagedBytes > 0) warn(`${path}: ignored ${damagedBytes} bytes at the end that are not valid`);
    return { ...nothing, schemas, nextId, isDamaged: damagedBytes > 0 };
  } catch (error) {
    const isDamaged = bytes !== null && hasCode(error, 'DATA_LOSS');
    if (isDamaged) warn(`${path} cannot be used (${describeError(error)}). The rows in the queue are not sent`);
    else warn(unusableText(path, error));
    return { ...nothing, isDamaged, isUnusable: !isDamaged };
  } finally {
    file?.close();
  }
}

export class SchemaTableFile {
  readonly path: string;
  /** Null until this process has written the file. */
  size: number | null = null;
  /** The file is set aside when a new one replaces it. */
  isDamaged = false;
  /** Closing it moves its tail to the disk (queue-tails.ts), so it stays open between appends. */
  #appending: DiskFile | null = null;
  /** An earlier process may have left an append unsynced. */
  #isSynced = false;
  readonly #ports: Parameters<typeof setAside>[0] & { readonly disk: SchemaDisk };

  constructor(disk: SchemaDisk, directory: string, warn: (message: string) => void) {
    this.path = `${directory}/schemas`;
    this.#ports = { disk, directory, warn };
  }

  get mustBeRewritten(): boolean {
    return this.isDamaged || this.#ports.disk.isTailRefused?.() === true;
  }

  read(): FoundSchemas {
    const found = readSchemas(this.#ports.disk, this.path, this.#ports.warn);
    this.isDamaged = found.isDamaged;
    return found;
  }

  rewrite(bytes: Uint8Array): void {
    replaceFile(this.#ports.disk, this.path, bytes, {
      beforeRename: () => {
        this.close();
        this.size = null;
        if (this.isDamaged) setAside(this.#ports, this.path);
        this.isDamaged = false;
      },
    });
    this.size = bytes.length;
  }

  /** @param isRetry a failed append may have left a part behind. */
  append(bytes: Uint8Array, position: number, isRetry: boolean): void {
    if (isRetry) this.close();
    this.#appending ??= this.#ports.disk.open(this.path, 'readWrite');
    if (isRetry) this.#appending.truncateSync(position);
    this.#appending.writeSync(bytes, position);
    this.size = position + bytes.length;
    this.#isSynced = false;
  }

  startSync(): void {
    if (this.#isSynced) return;
    this.#isSynced = true;
    this.close();
    const failed = (error: unknown): void => {
      this.#isSynced = false;
      this.#ports.warn(`syncing ${this.path} failed: ${describeError(error)}`);
    };
    try {
      const file = this.#ports.disk.open(this.path, 'readWrite');
      file.sync((error) => {
        file.close();
        if (error !== null) failed(error);
      });
    } catch (error) {
      failed(error);
    }
  }

  close(): void {
    this.#appending?.close();
    this.#appending = null;
  }
}
