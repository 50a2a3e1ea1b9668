// Exporters, and programs that have their own /metrics. The scraper reads their pages; this only checks that there is one.
import { addressOf, listenersOf } from '../../../../core/services/listeners.ts';
import { type Located, type Reader, Refusal } from '../reader.ts';

const FIRST_CHARACTERS = 200;
/** An exporter that cannot read its server has a page of about 10 KB. */
const EXPORTER_CHARACTERS = 100_000;

export const ownPage: Reader = {
  find(processes, { listeners, userName }, { ports, setup }) {
    const found = processes.flatMap((process): Located[] => {
      const told = /-web\.listen-address[= ]\S*:(\d+)/.exec(process.title)?.[1];
      const path = /-web\.telemetry-path[= ](\/[\w./-]*)/.exec(process.title)?.[1] ?? '/metrics';
      const reads = /-redis\.addr(?:=| (?!-)|$)(\S*)/.exec(process.title)?.[1];
      const own = listenersOf(process, listeners);
      const [at] = (told === undefined ? ports : [Number(told)]).flatMap((port) =>
        own.filter((one) => one.port === port),
      );
      if (at === undefined) return [];
      // A master and its workers may have different users, but they share the socket.
      const address = `http://${addressOf(at)}${path}`;
      return [{ port: at.port, address, owner: userName(at.uid), remedy: setup, reads }];
    });
    const [port = 0] = ports;
    const isServer = processes.some((process) => listenersOf(process, listeners).length > 0);
    if (found.length > 0 || setup === undefined || !isServer) return found;
    const obstacle = `It serves no metrics on port ${port}; add this to its configuration, and restart it.`;
    return [{ port, address: '', obstacle, remedy: setup }];
  },
  open: (access, known) => async () => {
    const wanted = known.exports === undefined ? FIRST_CHARACTERS : EXPORTER_CHARACTERS;
    let text = '';
    for await (const piece of access.fetchPage()) if ((text += piece).length >= wanted) break;
    // A package starts its exporter before anybody has given it a password. It must not report a healthy server as down.
    if (known.exports !== undefined && /^(?:pg|mysql|redis|nginx|haproxy)_up(?:\{.*\})? 0$/m.test(text))
      throw new Refusal(`It cannot read ${known.exports}; its log has the reason.`);
    // It may serve only jobs that name a `target`.
    if (known.exports !== undefined && text.length < wanted && text.startsWith('#') && !/^[a-z]+_up[{ ]/m.test(text))
      throw new Refusal(`Its page ${access.found.address} has no series of ${known.exports}.`);
    if (/^\s*(?:#|[a-z_][\w:]*(?:\{| [-\d]))/i.test(text)) return '';
    throw new Refusal(`${access.found.address} is not a page of metrics.`, access.found.remedy);
  },
};
