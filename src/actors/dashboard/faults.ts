// Crashes, halts and freezes brokers of a local cluster that was started with `vedette up`, so that users can see how the cluster reacts.
//
//   page ──PUT /api/v1/faults/{id}──▶ dashboard ──channel to its parent──▶ vedette up ──SIGKILL, SIGTERM, SIGSTOP, SIGCONT──▶ broker
//
// Without `vedette up` there is no such channel, and no such route. Like all changes, faults need the role admin (transports/access.ts).
import { VedetteError } from '../../core/base/errors.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { Route } from '../base/api/http-route.ts';
import type { Fault, Supervisor } from '../base/processes/supervisor.ts';
import { dashboardRoute } from '../base/api/route.ts';
import type { Json } from '../base/api/table/json.ts';

const INJECTED_MAX = 40;

interface Question {
  readonly broker: string;
  readonly fault: Fault;
}

interface Answer extends Json<'BreakableBrokers'> {
  /** False if the fault was not injected. */
  readonly isDone: boolean;
}

/** Handles requests in `vedette up`. A request without a fault returns the state of the brokers that are in the cluster. */
export function answerFaults(
  supervisor: Pick<Supervisor, 'children' | 'inject'>,
  brokers: readonly string[],
  question: unknown,
): Answer {
  const request = question as Question | null;
  const isDone =
    request === null || (brokers.includes(request.broker) && supervisor.inject(request.broker, request.fault));
  const children = supervisor.children.filter(({ name, state }) => brokers.includes(name) && state !== 'stopped');
  return { brokers: children.map(({ name, state, pid }) => ({ id: name, state, pid })), isDone };
}

/** The routes of the dashboard. @param askSupervisor null if the dashboard was not started by `vedette up`. */
export function createFaults(askSupervisor: ((question: Question | null) => Promise<unknown>) | null, clock: Clock) {
  let injected: NonNullable<Json<'BreakableBrokers'>['injected']> = [];
  let frozenPids: readonly number[] = [];

  async function ask(question: Question | null): Promise<Answer> {
    if (askSupervisor === null) return { brokers: [], isDone: false };
    const answer = (await askSupervisor(question)) as Answer;
    frozenPids = answer.brokers.flatMap(({ state, pid }) => (state === 'frozen' && pid !== null ? [pid] : []));
    return answer;
  }

  const change: Route = dashboardRoute('PUT /api/v1/faults/{id}', async ({ params, body }) => {
    const broker = params.id;
    const atMs = clock.now();
    const { brokers, isDone } = await ask({ broker, fault: body.fault });
    const found = brokers.find(({ id }) => id === broker);
    if (found === undefined)
      throw new VedetteError('NOT_FOUND', `there is no broker ${JSON.stringify(broker)} on this host`, {
        field: 'id',
      });
    if (!isDone) throw new VedetteError('FAILED_PRECONDITION', `${broker} is ${found.state}: try again in a moment`);
    injected = [...injected, { atMs, id: broker, fault: body.fault }].slice(-INJECTED_MAX);
    return { brokers };
  });
  const routes: readonly Route[] = [
    dashboardRoute('GET /api/v1/faults', async () => ({ brokers: (await ask(null)).brokers, injected })),
    ...(askSupervisor === null ? [] : [change]),
  ];
  return { routes, /** Process ids of brokers that are frozen. */ frozen: () => frozenPids };
}
