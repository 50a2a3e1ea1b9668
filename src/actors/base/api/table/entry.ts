// The form of an entry in the table of routes (routes.ts).
import type { Access } from '../caller.ts';
import type { BodyKind } from '../http-route.ts';
import type { SchemaName } from './json.ts';

export type Server = 'broker' | 'dashboard';

/** A URL parameter. Its handler parses it. */
export interface Parameter {
  readonly about: string;
  /** By default, `string`. A `list` repeats the parameter for each value. */
  readonly type?: 'integer' | 'boolean' | 'list';
  readonly choices?: readonly string[];
  readonly isRequired?: true;
}

export type Parameters = Readonly<Record<string, Parameter>>;

export interface Entry {
  readonly summary: string;
  /**
   * - `both`: brokers and dashboards each have a handler.
   * - `forwarded`: brokers have a handler, and dashboards pass the request on to one of them.
   * - `inspect`: only `vedette inspect` serves it.
   */
  readonly at: Server | 'both' | 'forwarded' | 'inspect';
  readonly access: Access;
  /** Needed if the route takes no token, or is not a GET and not only for operators and admins (access/rules.ts). */
  readonly whyOpen?: string;
  /** Describes each name in braces in the path. */
  readonly params?: Readonly<Record<string, string>>;
  /** The last name in the path takes the rest of it, which may be empty or have slashes. */
  readonly takesRest?: true;
  readonly query?: Parameters;
  /** The schema of a JSON body. The body is checked before the handler gets it, unless `isParsedByHandler` is set. */
  readonly body?: SchemaName;
  /** The handler gets any body. This is for bodies whose parser also reads stored documents, or that may be wrong in parts. */
  readonly isParsedByHandler?: true;
  /** By default, `json`. */
  readonly bodyKind?: BodyKind;
  /** The fields of a body of the kind `form`. */
  readonly form?: Parameters;
  /** The Content-Types of a body of the kind `bytes`. */
  readonly bodyTypes?: readonly string[];
  /** The schema of a JSON answer. */
  readonly answer?: SchemaName;
  /** Replaces `answer` at a dashboard. */
  readonly dashboardAnswer?: SchemaName;
  /** The Content-Type of an answer that is not JSON. */
  readonly answerType?: string;
  /** The statuses that come with the answer; by default 200. */
  readonly statuses?: readonly number[];
  /** The route belongs to the protocol of another project. Its handler encodes the answer, and errors have that protocol's format. */
  readonly protocol?: 'prometheus' | 'otlp';
  /**
   * Set if each request creates something new. A request that may have reached a broker is then not sent to another one, and this text
   * tells the user how to find out what happened.
   */
  readonly ifOutcomeUnknown?: string;
  /** Set if a broker may need this much longer than usual. The request is then not sent to a second broker while the first one works. */
  readonly waitMs?: number;
}

/** The keys are a method and a path: `GET /api/v1/hosts/{id}`. */
export type Entries = Readonly<Record<`${'GET' | 'POST' | 'PUT' | 'DELETE'} /${string}`, Entry>>;
