// Passes on the page of an exporter. Many exporters hang or end together with their server. That is one outage, and it is the server's.
import { limits } from '../../../core/limits.ts';
import { ServiceDown } from '../../../core/services/scrape-error.ts';
import type { PlannedService } from './plan.ts';
import { Prober, type ProberPorts } from './prober.ts';

const LINE_LENGTH = 1_000;

export class ExporterPage {
  readonly #ports: ProberPorts;
  /** Its last series of the server's `up` metric, if that server is on this host. With other labels, an outage would be a second alert. */
  readonly #series: Set<string>;
  /** Without one, its server may be on another host. */
  lastServer: PlannedService | undefined;
  /** Exists while the exporter fails. */
  #prober: Prober | undefined;

  /** @param series outlasts the agent. */
  constructor(ports: ProberPorts, series: Set<string>) {
    this.#ports = ports;
    this.#series = series;
  }

  /** Returns a sentence if the page says that the server is down, and else ''. @throws ServiceDown if both fail. */
  async *read(pieces: AsyncIterable<string>, plan: () => PlannedService): AsyncGenerator<string, string> {
    const { exportedUp: up, exports = '' } = plan().known;
    this.lastServer = plan().server ?? this.lastServer;
    const values = new Map<string, number>();
    let lastLine = '';
    try {
      for await (const piece of pieces) {
        const text = lastLine + piece;
        const lines = up === undefined ? [] : text.matchAll(new RegExp(`^(${up}(?:\\{.*\\})?) (\\S+)\\n`, 'gm'));
        for (const [, series = '', value] of lines)
          if (values.size < limits.services.upSeriesMax) values.set(series, Number(value));
        lastLine = text.slice(text.lastIndexOf('\n') + 1).slice(0, LINE_LENGTH);
        yield piece;
      }
    } catch (error) {
      if (!(await this.#isServerDown(plan()))) throw error;
      // A server that the agent watches itself has its own series.
      throw new ServiceDown(exports, error, plan().server?.remembered === undefined ? [...this.#series] : []);
    }
    this.#prober = undefined;
    if (this.lastServer !== undefined) {
      this.#series.clear();
      for (const series of values.keys()) this.#series.add(series);
    }
    return [...values.values()].includes(0) ? `The exporter answers, but cannot read its server: ${up} is 0.` : '';
  }

  /** True only if a series will say so. Otherwise `target-down` must tell the outage. */
  async #isServerDown({ server }: PlannedService): Promise<boolean> {
    if (server?.remembered === undefined && this.#series.size === 0) return false;
    if (!server?.found) return true;
    const prober = (this.#prober ??= new Prober(server.known.probes ?? [], this.#ports, server.remembered?.way));
    const { kind } = await prober.ask(server.found);
    return kind !== 'up';
  }
}
