// The public names that both entries have beside `connect`.
export type { Json } from '../actors/base/api/table/json.ts';
export { ApiError, isTransient } from './api-error.ts';
export type { Client, ConnectOptions } from './client.ts';
export type { Status } from './link.ts';
export type { Duration, FunctionName, Time } from './queries.ts';
export type { AnswerOf, Call, CallArguments, RouteKey } from './request.ts';
export { type Gap, type Rows, type Sample, samplesOf, type Series, type StreamEvent, type Update } from './rows.ts';
export type { Transition, TransitionsWatch } from './transitions.ts';
export type { AggregateWatch, AlertsWatch, PromqlWatch, SubscribeOptions, Timed, TopKWatch } from './subscriptions.ts';
