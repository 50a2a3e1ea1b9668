// The expectation `names-match-model`: machines that all scrape their own `localhost:8080`, and are renamed at random moments.
//
//   at the end   each machine is listed once, online and under its last name, and each former name leads to it
//                each series has the samples of one machine, and exactly one machine has had the local name
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Random } from '../../../src/streams/random.ts';
import { type ClockView, createClockView } from '../../../src/streams/time/clock-view.ts';
import { pick } from '../draw.ts';
import { counted, type Finding, met, missed } from '../run/facts.ts';
import type { Stage } from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import { createMemoryDisk } from '../world/memory-disk.ts';
import { startMachineAgent } from './machine-agent.ts';

export interface Namesakes {
  /** Spreads the renamings over this time. */
  begin(forMs: Millis): void;
  finish(): Promise<Finding>;
  stop(): void;
}

const LOCAL = 'localhost:8080';
const JOBS = [{ job_name: 'namesake', static_configs: [{ targets: [LOCAL] }] }];
const SERIES = [{ metric: 'namesake.rows', labels: {}, unit: '', kind: 'gauge' }] as const;
const SETTLE_MS = 120_000;

/** The value of its target's only series is the number of the machine. */
function createMachine(stage: Stage, number: number, random: Random) {
  const party = `machine-${number}`;
  let disk = createMemoryDisk(stage.clock);
  let saved = '';
  let running: ClockView | null = null;
  let starts = 0;
  const machine = {
    number,
    name: '',
    start(name: string): void {
      machine.stop();
      machine.name = name;
      const clock = (running = createClockView(stage.clock));
      startMachineAgent({
        hostId: name,
        hostname: name,
        brokers: stage.brokers.map(({ grpc }) => grpc),
        clients: stage.clientsOf({ name: party, clock }),
        clock,
        random: random.fork(`${starts++}`),
        disk,
        file: { load: () => saved, save: (_, text) => void (saved = text) },
        lastUsedMs: 0,
        log() {},
        collect: (timestamp) => ({ timestamp, series: SERIES, values: Float64Array.of(number) }),
        everyMs: 2_000,
        jobs: JOBS,
        pageAt: () => `namesake_number ${number}\n`,
      });
    },
    stop(): void {
      running?.revoke();
      running = null;
      stage.disconnect(party);
      disk = disk.copy();
    },
  };
  return machine;
}

export function startNamesakes(stage: Stage, random: Random): Namesakes {
  const { clock } = stage;
  const machines = Array.from({ length: random.integer(2, 3) }, (_, at) =>
    createMachine(stage, at + 1, random.fork(`${at}`)),
  );
  const nameOf = (number: number) => `machine-${number}-${pick(random, ['a', 'b', 'c'])}`;
  let renamings = 0;

  async function get<Answer>(path: string): Promise<Answer> {
    const { status, body } = await stage.fetchJson(pick(random, stage.brokers).http, path);
    if (status !== 200) throw new Error(`${path} has the status ${status}`);
    return (body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body) as Answer;
  }

  async function wrongHosts(): Promise<string> {
    const { hosts } = await get<Json<'HostList'>>('/api/v1/hosts');
    const own = hosts.filter(({ kind, hostId }) => kind === 'host' && hostId.startsWith('machine-'));
    const listed = own.map(({ hostId, state }) => `${hostId} is ${state}`).join(', ');
    const expected = machines.map(({ name }) => `${name} is online`).join(', ');
    if (listed !== expected) return `wrong hosts: ${listed}, but only ${expected}`;
    const [wrong] = own.filter(({ hostId, formerNames }) =>
      formerNames?.some((name) => name.slice(0, -1) !== hostId.slice(0, -1)),
    );
    return wrong === undefined
      ? ''
      : `wrong hosts: ${wrong.hostId} was never called ${wrong.formerNames?.join(' and ')}`;
  }

  async function wrongSeries(): Promise<string> {
    const { data } = await get<Json<'PrometheusMatrix'>>('/prometheus/api/v1/query?query=namesake_number[1h]');
    const current: string[] = [];
    for (const { metric, values = [] } of data.result) {
      const numbers = [...new Set(values.map(([, value]) => value))];
      if (numbers.length > 1)
        return `wrong series: ${metric['instance']} has samples of the machines ${numbers.join(' and ')}`;
      if (clock.now() - 1000 * (values.at(-1)?.[0] ?? 0) < 5_000)
        current.push(`${numbers[0]} as ${metric['instance']}`);
    }
    const holder = machines.find(({ number }) => current.includes(`${number} as ${LOCAL}`)) ?? machines[0];
    const expected = machines.map((one) => `${one.number} as ${one === holder ? LOCAL : `${one.name}:8080`}`);
    return String(current.sort()) === String(expected)
      ? ''
      : `wrong series: ${current.join(', ')}, but not ${expected.join(', ')}`;
  }

  return {
    begin(forMs) {
      for (const machine of machines) {
        // Two first reports at once are the hard case.
        const moments = [
          pick(random, [0, 0, 3_000]),
          ...Array.from({ length: random.integer(0, 3) }, () => random.integer(4_000, forMs)),
        ];
        for (const moment of moments)
          clock.after(moment, () => {
            const name = nameOf(machine.number);
            if (machine.name !== '' && machine.name !== name) renamings++;
            machine.start(name);
          });
      }
    },
    async finish() {
      let wrong = '';
      async function isRight(): Promise<boolean> {
        wrong = await wrongSeries()
          .then(async (text) => text || wrongHosts())
          .catch((error: Error) => `no answer: ${error.message}`);
        return wrong === '';
      }
      await eventually(clock, SETTLE_MS, isRight, 2_000);
      return wrong === ''
        ? met(`${counted(machines.length, 'machine')} stayed apart through ${counted(renamings, 'renaming')}`)
        : missed(wrong);
    },
    stop: () => machines.forEach((machine) => machine.stop()),
  };
}
