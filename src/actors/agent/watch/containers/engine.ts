// The questions that an agent asks Docker or Podman. transports/containers asks the engine itself, or the relay of an installed agent.
import type { Container, ContainerEvent, Listed } from '../../../../core/host/containers/container.ts';
import type { SwarmState } from '../../../../core/host/containers/swarm.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { Line } from '../../../../core/host/log-lines/lines.ts';

/** When the host starts an engine. `never` means that it is disabled or removed, and `on demand` also that this is not known. */
export type EngineStart = 'at boot' | 'on demand' | 'never';

/** It stands in the place of the boot's id, because the file of an engine outlives a reboot. */
export const FILE_FORMAT = 'containers 1';

/** A part of a container's log. */
export interface LogPart {
  readonly fromMs: Millis;
  /** 0 for no end. */
  readonly toMs: Millis;
  /** Only lines among so many last ones; 0 for all. */
  readonly tail: number;
}

/** The message of the error for a container whose output is thrown away. */
export const NO_LOG = 'its logging driver keeps no log that can be read';

export interface ContainerLog {
  readonly container: Container;
  readonly open: (part: LogPart, signal: AbortSignal) => Promise<AsyncIterable<Uint8Array>>;
}

/** Each question rejects if the engine does not answer it. */
export interface Engine {
  /** `stopped` also stands for an engine on its way down or up. Ask nothing else unless it is `running`. */
  status(signal: AbortSignal): Promise<'running' | 'stopped' | 'crashed'>;
  /** All containers, newest first. */
  list(signal: AbortSignal): Promise<readonly Listed[]>;
  /** Resolves to null if the container does not exist. */
  inspect(id: string, signal: AbortSignal): Promise<Container | null>;
  /** Resolves to null unless the engine is a manager of a Swarm. */
  swarm(signal: AbortSignal): Promise<SwarmState | null>;
  lastLines(id: string, signal: AbortSignal): Promise<Line[]>;
  /** The bytes for core/host/log-search/container-log.ts, on a connection of their own. They may have lines just outside the part. */
  openLog(id: string, part: LogPart, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Passes on the events from this time on, as far as the engine still has them. Settles when the connection ends. */
  follow(sinceMs: Millis, hear: (event: ContainerEvent) => void, signal: AbortSignal): Promise<void>;
}
