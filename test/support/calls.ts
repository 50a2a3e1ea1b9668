// For tests that call a broker's methods, or stand in for them.
import { forEachMethod } from '../../src/actors/base/api/grpc-method.ts';
import { type CallName, CALLS } from '../../src/actors/base/api/grpc-methods.ts';
import type { CallContext } from '../../src/actors/base/api/monitor-service.ts';

export const CALL: CallContext = { forwarded: false, remoteAddress: 'test' };

/** The same function for every call of a service or a client. */
export const everyCall = <T>(stub: T): Record<CallName, T> => forEachMethod(CALLS, () => stub);
