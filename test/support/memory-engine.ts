// A container engine in memory. It has the events and the answers that Docker 20.10 has, and they pass the real parser.
import { Readable } from 'node:stream';
import type { Engine } from '../../src/actors/agent/watch/containers/engine.ts';
import { parseContainer, parseEvent, parseList } from '../../src/core/host/containers/docker-api.ts';
import { findLacking } from '../../src/core/host/containers/swarm.ts';
import type { Clock } from '../../src/streams/time/clock.ts';

export interface RunOptions {
  readonly restart?: 'always';
  readonly rm?: boolean;
  readonly attached?: boolean;
  readonly labels?: Readonly<Record<string, string>>;
}

export const SECRET = 'PASSWORD=hunter2';

export function describeContainer(id: string, name: string, nowMs: number, options: RunOptions = {}) {
  const never = '0001-01-01T00:00:00Z';
  return {
    Id: id,
    Name: `/${name}`,
    Created: new Date(nowMs).toISOString(),
    RestartCount: 0,
    Args: [SECRET],
    Config: { Image: 'shop:1', Env: [SECRET], Labels: options.labels, AttachStdout: options.attached === true },
    HostConfig: { AutoRemove: options.rm === true, RestartPolicy: { Name: options.restart ?? 'no' } },
    State: { Status: 'created', ExitCode: 0, Error: '', StartedAt: never, FinishedAt: never } as Record<
      string,
      unknown
    >,
  };
}

function inspected(json: ReturnType<typeof describeContainer> | undefined, isPodman: boolean) {
  if (json === undefined) return null;
  const isMarked = isPodman && json.State['Status'] === 'exited';
  return {
    ...parseContainer(json, isPodman),
    ...(isMarked && { isStoppedByUser: json.State['StoppedByUser'] === true }),
  };
}

/** The state that tests may change, with a Swarm of two nodes. */
function createWorld(clock: Clock) {
  const time = () => new Date(clock.now()).toISOString();
  const world = {
    status: 'running' as 'running' | 'stopped' | 'crashed' | 'hanging',
    events: [] as { timeNano: number }[],
    inspections: 0,
    isPodman: false,
    hasQuorum: true,
    isManager: true,
    nodes: ['a', 'b'].map((ID) => ({ ID, Status: { State: 'ready' }, Spec: { Availability: 'active' } })),
    services: [] as object[],
    tasks: [] as object[],
  };

  /** Returns a function that adds a task to a slot, or to a node. */
  function service(Name: string, Mode: object, Condition = 'any') {
    world.services.push({ ID: Name, Spec: { Name, Mode, TaskTemplate: { RestartPolicy: { Condition } } } });
    return (slot: number | string, state: string, error = '') => {
      const task = { ServiceID: Name, [typeof slot === 'number' ? 'Slot' : 'NodeID']: slot, CreatedAt: time() };
      function become(State: string, Err = '', isWanted = !/failed|rejected|complete|shutdown/.test(State)): void {
        Object.assign(task, {
          DesiredState: isWanted ? 'running' : 'shutdown',
          Status: { State, Err, Timestamp: time() },
        });
      }
      become(state, error);
      world.tasks.unshift(task);
      return become;
    };
  }

  function lacking() {
    if (!world.hasQuorum) throw new Error('no leader');
    if (!world.isManager) return null;
    return findLacking(world.nodes, world.services, world.tasks, clock.now());
  }

  return { world, service, lacking };
}

/** The open streams of events, each with the function that ends it. */
function createStreams() {
  const followers = new Map<(event: unknown) => void, () => void>();
  /** The events that are on their way; null while they arrive at once. */
  let delayed: object[] | null = null;

  function send(event: object): void {
    if (delayed !== null) delayed.push(event);
    else for (const hear of followers.keys()) hear(event);
  }

  /** Returns a function that delivers them. */
  function delayEvents() {
    const events: object[] = [];
    delayed = events;
    return () => {
      delayed = null;
      for (const event of events) send(event);
    };
  }

  function endEvents(): void {
    for (const end of followers.values()) end();
    followers.clear();
  }

  return { followers, send, delayEvents, endEvents };
}

export function createMemoryEngine(clock: Clock) {
  const all = new Map<string, ReturnType<typeof describeContainer>>();
  const { followers, send, delayEvents, endEvents } = createStreams();
  const { world, service, lacking } = createWorld(clock);
  let count = 0;
  const time = () => new Date(clock.now()).toISOString();
  const answer = async <T>(value: () => T): Promise<T> =>
    world.status === 'hanging' ? new Promise(() => {}) : value();

  function emit(id: string, Action: string, Attributes = {}): void {
    const event = { Action, Actor: { ID: id, Attributes }, timeNano: clock.now() * 1e6 + 1_000 * (++count % 900) };
    world.events = [...world.events.slice(-255), event];
    send(event);
  }

  function create(name: string, options: RunOptions = {}) {
    const id = (++count).toString(16).padStart(64, '0');
    const json = describeContainer(id, name, clock.now(), options);
    const set = (state: object) => void Object.assign(json.State, state);
    all.set(id, json);
    emit(id, 'create');
    const container = {
      set,
      emit: (action: string, attributes = {}) => emit(id, action, attributes),
      start() {
        if (options.attached) emit(id, 'attach');
        set({ Status: 'running', StartedAt: time(), ExitCode: 0, Error: '', OOMKilled: false });
        emit(id, 'start');
        return container;
      },
      exit(code: number, isRestarted = options.restart === 'always') {
        set({ Status: isRestarted ? 'restarting' : 'exited', ExitCode: code, FinishedAt: time() });
        json.RestartCount += Number(isRestarted);
        emit(id, 'die', { exitCode: String(code) });
        if (options.rm) container.remove();
      },
      stop(code = 137) {
        emit(id, 'kill', { signal: '15' });
        container.exit(code, false);
        emit(id, 'stop');
      },
      health(Status: string) {
        set({ Health: { Status, FailingStreak: Number(Status === 'unhealthy') } });
        emit(id, `health_status: ${Status}`);
      },
      remove() {
        all.delete(id);
        emit(id, 'destroy');
      },
    };
    return container;
  }

  const engine: Engine = {
    status: () => answer(() => (world.status === 'hanging' ? 'running' : world.status)),
    list: () =>
      answer(() =>
        parseList(
          [...all.values()]
            .reverse()
            .map(({ Id, State }) => ({ Id, State: State['Status'], Status: `(${String(State['ExitCode'])})` })),
        ),
      ),
    inspect: (id) =>
      answer(() => {
        world.inspections++;
        return inspected(all.get(id), world.isPodman);
      }),
    swarm: () => answer(lacking),
    openLog: () => answer(() => Readable.from([])),
    lastLines: (id) => answer(() => [{ atMs: clock.now(), text: `last words of ${all.get(id)?.Name}` }]),
    follow: (sinceMs, hear, signal) =>
      new Promise((resolve) => {
        const pass = (json: unknown) => {
          const event = parseEvent(json);
          if (event !== null) hear(event);
        };
        for (const event of world.events) if (event.timeNano / 1e6 >= sinceMs) pass(event);
        followers.set(pass, resolve);
        signal.addEventListener('abort', () => followers.delete(pass));
      }),
  };

  return {
    engine,
    world,
    create,
    service,
    run: (name: string, options?: RunOptions) => create(name, options).start(),
    delayEvents,
    endEvents,
  };
}
