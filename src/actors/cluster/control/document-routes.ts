// The routes that list, return, save and delete the documents of a kind. The table (api/table) says which of the four a kind has.
import { contentOf, type Fields, type ServedKind } from '../../../core/features/control/document-kind.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import { objectBehind } from '../../../core/host/kubernetes/rule-source.ts';
import { jsonWithoutSecrets } from '../../../core/base/net/secrets.ts';
import type { Caller } from '../../base/api/caller.ts';
import { changed, fieldsOf, type HttpRequest, optionalVersion, type Route } from '../../base/api/http-route.ts';
import { relayRoute } from '../../base/api/route.ts';
import type { Answer } from '../../base/api/table/json.ts';
import { type RouteKey, routeKeys } from '../../base/api/table/routes.ts';
import { type Completeness, missingDocument } from './document-store.ts';

type AnswerOf<Key> = Key extends RouteKey ? Answer<Key> : never;
type One<Method extends string, Path extends string> = AnswerOf<`${Method} ${Path}/{${'name' | 'id'}}`>;
type ItemsIn<List> = Extract<List[keyof List], readonly unknown[]>;

/** A list that may lack something of its own, such as the votes about checks. */
export interface Listed<Items> extends Partial<Completeness> {
  readonly items: Items;
}

/** A `WrittenStore` has all that is needed. A kind with more fields in its answers replaces `list` and `put`. */
export interface DocumentHandlers<Value, Path extends string> {
  completeness(): Promise<Completeness>;
  list(request: HttpRequest): ItemsIn<AnswerOf<`GET ${Path}`>> | Promise<Listed<ItemsIn<AnswerOf<`GET ${Path}`>>>>;
  /** By default, the item of the list. */
  get?(name: string): One<'GET', Path> | undefined | Promise<One<'GET', Path> | undefined>;
  put?(
    name: string,
    written: Fields,
    version?: number,
    signal?: AbortSignal,
    caller?: Caller,
  ): Promise<One<'PUT', Path>>;
  /** @param version is given only for the role `rules`. */
  remove(name: string, version?: number): Promise<Value | undefined>;
  /** Returns a warning for each document that names this one. */
  usesOf?(name: string): string[];
}

export function documentRoutes<Value, Path extends string>(
  kind: ServedKind<Value, Path>,
  handlers: DocumentHandlers<Value, Path>,
): Route[] {
  const { path, key = 'name' } = kind;
  const nameIn = ({ params }: HttpRequest): string => params[key] ?? '';

  async function listed(request: HttpRequest): Promise<Listed<readonly Fields[]>> {
    const answer = await handlers.list(request);
    return (Array.isArray(answer) ? { items: answer } : answer) as Listed<readonly Fields[]>;
  }

  async function list(request: HttpRequest): Promise<object> {
    const completeness = await handlers.completeness();
    const { items, ...own } = await listed(request);
    return { [kind.plural]: items, ...(own.complete === false ? own : completeness) };
  }

  async function get(request: HttpRequest): Promise<object> {
    const name = nameIn(request);
    const completeness = await handlers.completeness();
    const inList = async () => (await listed(request)).items.find((item) => item[key] === name);
    const found = await (handlers.get === undefined ? inList() : handlers.get(name));
    if (found !== undefined) return { ...(found as object), ...(!completeness.complete && completeness) };
    if (!completeness.complete)
      throw unavailable(`${missingDocument(kind, name).message} here, but ${completeness.incompleteReason}`);
    const names = (await listed(request)).items.map((item) => String(item[key]));
    throw missingDocument(kind, name, didYouMean(name, names, ''));
  }

  /** Keeps the role `rules` to the rules that come from Kubernetes. Returns the version that it has checked. */
  async function checkChange(request: HttpRequest, written?: Fields): Promise<number | undefined> {
    if (request.caller?.role !== 'rules') return undefined;
    const name = nameIn(request);
    const { complete, incompleteReason } = await handlers.completeness();
    if (!complete) throw unavailable(`${name} is not changed: ${incompleteReason}`);
    const item = (await listed(request)).items.find((one) => one[key] === name);
    // The list of alert rules has each under `rule`.
    const versions = [item?.['rule'] ?? item, written];
    if (versions.every((rule) => rule === undefined || objectBehind(rule) !== null))
      return Number(item?.['version'] ?? 0);
    const why = `the role rules may change only rules from a PrometheusRule of Kubernetes, and ${name} is not one`;
    throw new VedetteError('PERMISSION_DENIED', why);
  }

  async function remove(request: HttpRequest): Promise<object> {
    const name = nameIn(request);
    const checked = await checkChange(request);
    const warnings = handlers.usesOf?.(name) ?? [];
    const value = await handlers.remove(name, checked);
    return changed(
      { [key]: name, ...(warnings.length > 0 && { warnings }) },
      kind.audit?.deleted?.(name, value) ?? `deleted the ${nounOf(kind)} ${name}`,
    );
  }

  const put = (request: HttpRequest) =>
    saveDocument(kind, nameIn(request), request.body, async (written, version) => {
      const checked = await checkChange(request, written);
      // A later version than the checked one could be an admin's.
      if (checked !== undefined && version !== undefined && version > checked)
        throw new VedetteError('ABORTED', `${nameIn(request)} is at version ${checked}, not ${version}`);
      return handlers.put?.(nameIn(request), written, version ?? checked, request.signal, request.caller);
    });

  const one = `${path}/{${key}}`;
  const all = { [`GET ${path}`]: list, [`GET ${one}`]: get, [`PUT ${one}`]: put, [`DELETE ${one}`]: remove };
  return routeKeys.flatMap((listedKey) => (all[listedKey] === undefined ? [] : relayRoute(listedKey, all[listedKey])));
}

const nounOf = ({ noun, name }: ServedKind<unknown>): string => noun ?? name;

/** Answers a request that saves a document. @param name for the audit log; empty if the path has none. */
export async function saveDocument<Saved>(
  kind: ServedKind<unknown>,
  name: string,
  body: unknown,
  put: (written: Fields, version: number | undefined) => Promise<Saved>,
) {
  const fields = fieldsOf(body);
  const answer = await put(contentOf(kind, fields), optionalVersion(fields['version']));
  const words = ['saved the', nounOf(kind), name, kind.secrets === undefined ? jsonWithoutSecrets(fields) : ''];
  return changed(answer, kind.audit?.saved?.(name, answer as Fields) ?? words.filter(Boolean).join(' '));
}
