// What --scrape-config needs of the world. transports/scrape-world.ts has the real files and DNS; tests have them in memory.
import type { Millis } from '../../../../core/base/ids.ts';
import type { DnsRecord } from '../../../../core/host/scrape-targets/found-targets.ts';
import type { DnsType } from '../../../../core/host/scrape-targets/source-settings.ts';
import type { FoundTarget } from '../../../../core/host/scrape-targets/target-state.ts';
import type { Clock } from '../../../../streams/time/clock.ts';

export interface ConfigFiles {
  /** Throws an error that names the file. */
  read(path: string): Promise<string>;
  /** Returns the names in a directory; none if it does not exist. */
  list(directory: string): Promise<readonly string[]>;
}

/** Takes the `Content-Type` and the body of a page, and gives its text. Returns null for a page that is text already. */
export type Decode = (type: string, body: AsyncIterable<Uint8Array>) => AsyncIterable<string> | Iterable<string> | null;

/** The options of transports/fetch-page.ts that a configuration sets. */
export interface PageOptions {
  readonly timeoutMs: Millis;
  readonly headers: Readonly<Record<string, string>>;
  readonly redirectsMax?: number | undefined;
  readonly trustsHost?: boolean;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly serverName?: string | undefined;
  readonly insecure?: boolean;
  readonly tlsVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  readonly proxy?: string;
  readonly connectHeaders?: Readonly<Record<string, string>>;
  readonly socketPath?: string | undefined;
  readonly pool?: { readonly idleMs: Millis };
  readonly decode?: Decode | undefined;
  /** The body of a POST. */
  readonly form?: string;
  /** The error for a status other than success has the fields `status` and `body`, with this much of the answer. */
  readonly errorBytesMax?: number;
}

/** The answer of a source of targets. */
export interface Found {
  /** All its targets, before relabelling. While the source fails, these are the last that it knew. */
  readonly targets: readonly FoundTarget[];
  /** The reason why they may be outdated, or ''. */
  readonly problem: string;
}

export interface ConfigFile {
  /** An absolute path. */
  readonly path: string;
  /** The major version of Prometheus to follow. */
  readonly version: 2 | 3;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly files: ConfigFiles;
}

export interface ConfigPorts extends ConfigFile {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly say: (message: string) => void;
  /** Gives the pieces of a page. Throws if the server does not respond in time, or not with success. */
  readonly fetchPage: (url: string, signal: AbortSignal, options: PageOptions) => AsyncIterable<string>;
  /** Returns no records for a name that does not exist. */
  readonly resolveDns: (name: string, type: DnsType) => Promise<readonly DnsRecord[]>;
}
