// Passes calls on to the leader of the control group.
//
//   caller ─▶ any broker: admit ─▶ leader: answer
//
// Invariants
//   1. A call is passed on at most once, so two brokers that each take the other for the leader do not send it back and forth.
//   2. The leader does not see the token of a call that is passed on. So `admit` checks what depends on the token, and `answer` gets none.
import { unavailable } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type CallName, type FullRequest, LEADER_CALLS, type Response } from './grpc-methods.ts';
import { type CallClient, clientOf } from './monitor-client.ts';
import { type CallContext, handlersOf } from './monitor-service.ts';

type LeaderCall = keyof typeof LEADER_CALLS;
type Answer<Name extends CallName> = (request: FullRequest<Name>, signal?: AbortSignal) => Promise<Response<Name>>;

export type LeaderHandlers<Names extends CallName = LeaderCall> = {
  readonly [Name in Names]: {
    /** Runs at every broker that gets the call. It throws, or gives `next` the request that the caller may make. */
    readonly admit: (
      request: FullRequest<Name>,
      context: CallContext,
      next: (request: FullRequest<Name>) => Promise<Response<Name>>,
    ) => Promise<Response<Name>>;
    /** Runs only at the leader. */
    readonly answer: Answer<Name>;
  };
};

export interface LeaderPorts {
  readonly isLeading: () => boolean;
  /** A client of the leader; null if that is unknown, or this broker. */
  readonly client: () => CallClient | null;
  /** The time to add to the timeout of a call to it, because the links are slow. */
  readonly slackMs: () => Millis;
}

export type Leader = ReturnType<typeof createLeader>;

const noLeader = () => unavailable('the brokers have no leader');

export function createLeader({ isLeading, client, slackMs }: LeaderPorts) {
  const ask = clientOf(async (name, request, options) => {
    const leader = client();
    if (leader === null) throw noLeader();
    const deadlineMs = options?.deadlineMs ?? limits.queries.attemptMs + slackMs();
    return leader[name](request, { forwarded: true, deadlineMs, signal: options?.signal });
  });

  /** Answers a call if this broker leads, and otherwise passes it on. */
  async function route<Name extends CallName>(
    name: Name,
    request: FullRequest<Name>,
    context: CallContext & { readonly deadlineMs?: Millis },
    answer: Answer<Name>,
  ): Promise<Response<Name>> {
    if (isLeading()) return answer(request, context.signal);
    if (context.forwarded) throw noLeader();
    return ask[name](request, context);
  }

  return {
    isLeading,
    /** True if this broker knows that another one leads. */
    isElsewhere: () => client() !== null,
    /** A client of that other broker. Its calls fail with UNAVAILABLE if there is none. */
    ask,
    route,
    serve: (handlers: LeaderHandlers) =>
      handlersOf(LEADER_CALLS, async (name, stated, context) => {
        const { admit, answer } = handlers[name];
        return admit(stated, context, (request) => route(name, request, context, answer));
      }),
  };
}
