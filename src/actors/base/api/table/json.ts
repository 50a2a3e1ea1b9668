// The types of requests and answers, derived from the table. The client and the pages import no other file of the server.
import type { z } from 'zod';
import type { Server } from './entry.ts';
import type { RouteKey, Table } from './routes.ts';
import type { schemas } from './schemas.ts';

export type SchemaName = keyof typeof schemas;

type DeepReadonly<T> = T extends object ? { readonly [Field in keyof T]: DeepReadonly<T[Field]> } : T;

/** The type of a schema: `Json<'Host'>`. */
export type Json<Name extends SchemaName> = DeepReadonly<z.output<(typeof schemas)[Name]>>;

export type RouteEntry<Key extends RouteKey> = Table[Key];

/** The routes that a kind of server has. */
export type RouteAt<At extends Server | 'inspect'> = {
  [Key in RouteKey]: Table[Key]['at'] extends At | 'both' | 'forwarded' ? Key : never;
}[RouteKey];

/** The JSON that a route answers. */
export type Answer<Key extends RouteKey, At extends Server = 'broker'> = [At, Table[Key]] extends [
  'dashboard',
  { dashboardAnswer: infer Name extends SchemaName },
]
  ? Json<Name>
  : Table[Key] extends { answer: infer Name extends SchemaName }
    ? Json<Name>
    : never;

/** The JSON that a route takes. */
export type Body<Key extends RouteKey> = Table[Key] extends { body: infer Name extends SchemaName }
  ? Json<Name>
  : never;

/** The values of the names in braces in the path. */
export type Params<Key extends RouteKey> = Table[Key] extends { params: infer Names }
  ? { readonly [Name in keyof Names]: string }
  : unknown;

type Query<Key extends RouteKey> = Table[Key] extends { query: infer Names }
  ? { readonly [Name in keyof Names]?: string }
  : never;

/** The parts of a request that a client gives. */
export type Call<Key extends RouteKey> = { readonly query?: Query<Key> } & (Table[Key] extends { params: object }
  ? { readonly params: Params<Key> }
  : { readonly params?: never }) &
  (Table[Key] extends { body: string } ? { readonly body: Body<Key> } : { readonly body?: never });

/** The arguments of a client after the key. It may leave out a call that has no required part. */
export type CallArguments<Key extends RouteKey> = Table[Key] extends { params: object } | { body: string }
  ? [call: Call<Key>]
  : [call?: Call<Key>];

/** Calls a route of a broker. */
export type AskBrokers = <Key extends RouteAt<'broker'>>(key: Key, ...call: CallArguments<Key>) => Promise<Answer<Key>>;
