// Joins an entry of the table (table/routes.ts) with its handler. A handler does not compile if its answer differs from the entry's schema.
import { checkBody } from './check-body.ts';
import type { HttpRequest, Reply, Route } from './http-route.ts';
import type { Server } from './table/entry.ts';
import type { Answer, Body, Params } from './table/json.ts';
import { entryOf, type RouteKey, splitKey, type Table } from './table/routes.ts';

export interface RouteRequest<Key extends RouteKey> extends Omit<HttpRequest, 'params' | 'body'> {
  readonly params: Params<Key>;
  readonly body: Table[Key] extends { body: string; isParsedByHandler?: never; at: string } ? Body<Key> : unknown;
}

/** A handler encodes the body itself if it is not JSON, or belongs to another protocol. */
type Encoded<Key extends RouteKey> = Table[Key] extends { answer: string; protocol?: never; at: string }
  ? never
  : Reply;

type Result<Key extends RouteKey, At extends Server> = Answer<Key, At> | Reply<Answer<Key, At>> | Encoded<Key>;

type FieldNames<T> = T extends unknown ? keyof T : never;
type FieldOf<T, Name> = T extends unknown ? (Name extends keyof T ? T[Name] : never) : never;

/**
 * The names of the fields that `Given` has at any level, and `Listed` lacks. TypeScript alone would accept them. `Depth` ends the search in
 * types that contain themselves; no answer is nested deeper than six levels otherwise.
 */
type Unlisted<Given, Listed, Depth extends readonly 0[] = []> = Depth['length'] extends 7
  ? never
  : unknown extends Listed
    ? never
    : Given extends string | number | boolean | null | undefined
      ? never
      : Given extends readonly (infer Item)[]
        ? Unlisted<Item, FieldOf<Listed, number>, [...Depth, 0]>
        : {
            [Name in keyof Given]-?: Name extends FieldNames<Listed>
              ? Unlisted<Given[Name], FieldOf<Listed, Name>, [...Depth, 0]>
              : Name;
          }[keyof Given];

type BodyOf<Given> = Given extends Reply<infer Sent> ? Sent : Given;

type Handler<Key extends RouteKey, At extends Server, Given> = ((
  request: RouteRequest<Key>,
) => Given | Promise<Given>) &
  NoneOf<[Encoded<Key>] extends [never] ? Unlisted<BodyOf<Given>, Answer<Key, At>> : never>;

type NoneOf<Names> = [Names] extends [never] ? unknown : { readonly fieldsMissingInSchema: Names };

/** Creates a route whose answer comes from another process, so that its type cannot be checked here. The body is not checked either. */
export function relayRoute(key: RouteKey, handle: Route['handle']): Route {
  const [method, path] = splitKey(key);
  const { access, whyOpen, bodyKind, takesRest } = entryOf(key);
  return {
    method,
    path,
    access,
    ...(whyOpen && { whyOpen }),
    ...(bodyKind && { body: bodyKind }),
    ...(takesRest && { takesRest }),
    handle,
  };
}

function checkedRoute(key: RouteKey, handler: unknown): Route {
  const handle = handler as Route['handle'];
  const { body, isParsedByHandler } = entryOf(key);
  if (body === undefined || isParsedByHandler) return relayRoute(key, handle);
  return relayRoute(key, async (request) => {
    await checkBody(body, request.body);
    return handle(request);
  });
}

export const route: <Key extends RouteKey, Given extends Result<Key, 'broker'>>(
  key: Key,
  handle: Handler<Key, 'broker', Given>,
) => Route = checkedRoute;

/** Like `route`, for the `dashboardAnswer` of an entry. */
export const dashboardRoute: <Key extends RouteKey, Given extends Result<Key, 'dashboard'>>(
  key: Key,
  handle: Handler<Key, 'dashboard', Given>,
) => Route = checkedRoute;
