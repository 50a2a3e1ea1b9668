// Passes on the page of an exporter. Many exporters hang or end together with their server. That is one outage, and it is the server's.
import type { PlannedService } from './plan.ts';
import { Prober, type ProberPorts } from './prober.ts';
import { downLine } from './readers/own-page.ts';

const LINE_LENGTH = 1_000;

export class ExporterPage {
  readonly #ports: ProberPorts;
  /** Without one, its server may be on another host. */
  lastServer: PlannedService | undefined;
  /** Exists while the exporter fails. */
  #prober: Prober | undefined;

  constructor(ports: ProberPorts) {
    this.#ports = ports;
  }

  /** Returns a sentence if the server is down, and else ''. @throws if only the exporter fails. */
  async *read(pieces: AsyncIterable<string>, plan: () => PlannedService): AsyncGenerator<string, string> {
    const { exportedUp: up } = plan().known;
    this.lastServer = plan().server ?? this.lastServer;
    let isDown = false;
    let lastLine: string | undefined;
    try {
      for await (const piece of pieces) {
        const text: string = (lastLine ?? '') + piece;
        isDown ||= up !== undefined && downLine(up).test(text);
        lastLine = text.slice(text.lastIndexOf('\n') + 1).slice(0, LINE_LENGTH);
        yield piece;
      }
    } catch (error) {
      if (lastLine !== undefined || !(await this.#isServerDown(plan()))) throw error;
      // A server that the agent watches itself has this series already.
      if (up !== undefined && plan().server?.remembered === undefined) yield `# TYPE ${up} gauge\n${up} 0\n`;
      return 'Neither the exporter nor its server answers.';
    }
    this.#prober = undefined;
    return isDown ? `The exporter answers, but cannot read its server: ${up} is 0.` : '';
  }

  async #isServerDown({ server }: PlannedService): Promise<boolean> {
    if (!server?.found) return this.lastServer !== undefined;
    const prober = (this.#prober ??= new Prober(server.known.probes ?? [], this.#ports));
    const { kind } = await prober.ask(server.found);
    return kind !== 'up' || prober.isSilent;
  }
}
