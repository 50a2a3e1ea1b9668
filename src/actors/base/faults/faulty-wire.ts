// Adds the faults of a link (link-faults.ts) to a connection, at the end that opened it.
import { type Observable, type Observer, Subject } from 'rxjs';
import type { VedetteError } from '../../../core/base/errors.ts';
import { consume } from '../../../streams/channel.ts';
import type { Source } from '../../../streams/sink.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { LinkFaults } from './link-faults.ts';

/** The addresses or names of both ends. `from` opened the connection. */
type Ends = readonly [from: string, to: string];
/** See LinkFaults.connect. */
type Enter = (run: () => void) => void;

export function faultyWire<In, Out>(links: LinkFaults, ends: Ends, wire: Wire<In, Out>, enter?: Enter): Wire<In, Out> {
  const inbox = new Subject<In>();
  const { outbound, receive, isOpen } = openConnection(links, ends, enter, (error) => {
    wire.outbox.error(error);
    inbox.error(error);
  });
  receive(wire.inbox, inbox);
  return {
    inbox,
    outbox: {
      next: (message) => outbound.carry(() => isOpen() && wire.outbox.next(message), message),
      complete: () => outbound.carry(() => wire.outbox.complete()),
      error: (error: unknown) => wire.outbox.error(error),
    },
  };
}

export function faultySource<T>(links: LinkFaults, ends: Ends, open: () => Source<T>, enter?: Enter): Source<T> {
  const inbox = new Subject<T>();
  let source: Source<T> | null = null;
  let isPaused = false;
  const { outbound, receive, isOpen, end } = openConnection(links, ends, enter, (error) => {
    source?.close();
    inbox.error(error);
  });
  outbound.carry(() => {
    if (!isOpen()) return;
    source = open();
    if (isPaused) source.pause();
    receive(source.inbox, inbox);
  });
  return {
    inbox,
    pause() {
      isPaused = true;
      source?.pause();
    },
    resume() {
      isPaused = false;
      source?.resume();
    },
    close: () => end(() => outbound.carry(() => source?.close())),
  };
}

/**
 * Opens a connection that ends once: when `end` is called, or when the link breaks.
 * @param broken called if the link breaks first.
 */
function openConnection(
  links: LinkFaults,
  [from, to]: Ends,
  enter: Enter | undefined,
  broken: (error: VedetteError) => void,
) {
  let isOpen = true;
  const end = (then: () => void): void => {
    if (!isOpen) return;
    isOpen = false;
    connection.closed();
    then();
  };
  const connection = links.connect(from, to, (error) => end(() => broken(error)), enter);
  /** Passes messages from the other end on, with the faults of the link. */
  const receive = <T>(from: Observable<T>, to: Observer<T>): void => {
    const { inbound } = connection;
    consume(from, {
      next: (message) => inbound.carry(() => isOpen && to.next(message), message),
      error: (error: unknown) => inbound.carry(() => end(() => to.error(error))),
      complete: () => inbound.carry(() => end(() => to.complete())),
    });
  };
  return { outbound: connection.outbound, receive, end, isOpen: () => isOpen };
}
