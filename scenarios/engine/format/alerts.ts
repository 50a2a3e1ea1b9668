// The alert rules, receivers, routes, inhibitions, silences and checks of a scenario. They are written as for the HTTP API, except that a
// receiver has no URL.
import { parseIntegration } from '../../../src/core/alerts/alertmanager/integration.ts';
import { parseRouteTree } from '../../../src/core/alerts/alertmanager/route-tree.ts';
import { parseRotation, type Rotation } from '../../../src/core/alerts/on-call/rotation.ts';
import { parseRouting, type Routing, ROUTING_FIELDS } from '../../../src/core/alerts/send/routing.ts';
import { checkFields } from '../../../src/core/base/fields.ts';
import { parseInhibition } from '../../../src/core/alerts/inhibitions/inhibition.ts';
import { checkName } from '../../../src/core/base/check-name.ts';
import { writtenRule } from '../../../src/core/alerts/rules/stored-rule.ts';
import { parseSilence } from '../../../src/core/alerts/send/silence.ts';
import { parseCheck } from '../../../src/core/features/checks/check.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { FUNCTION_NAMES, parseFunction } from '../../../src/core/data/compute/functions.ts';
import { isObject } from '../../../src/core/base/is-object.ts';
import { type Codec, FieldError } from '../fields.ts';

export type Named<T> = Readonly<Record<string, T>>;

const named = <T>(parse: (name: string, written: unknown) => T): Codec<Named<T>> => ({
  schema: { type: 'object', additionalProperties: { type: 'object', additionalProperties: {} } },
  read(value, path) {
    if (!isObject(value))
      throw new FieldError(
        path,
        'must be an object with a name for each. To read a file of rules or receivers, write `apply: [FILE]`',
      );
    const entries = Object.entries(value).map(([name, written]): [string, T] => {
      try {
        return [name, parse(name, written)];
      } catch (error) {
        throw new FieldError([...path, name], `is not valid: ${describeError(error)}`);
      }
    });
    return Object.fromEntries(entries);
  },
  write: (value) => value,
});

export const alertRules: Codec<Named<object>> = {
  ...named((name, written) => {
    writtenRule(name, written);
    // A broker would only warn of it, and the rule would never fire.
    if (isObject(written) && typeof written['fn'] === 'string') parseFunction(written['fn']);
    return written as object;
  }),
  schema: {
    type: 'object',
    additionalProperties: { type: 'object', properties: { fn: { enum: FUNCTION_NAMES } }, additionalProperties: {} },
  },
};

/** It has no address. It is a webhook, unless it stands for an Alertmanager. */
export type ScenarioReceiver = Routing & { readonly rotation?: Rotation; readonly kind?: string };

/** Also finds a receiver by its name in alertmanager.yml. Of several integrations, the first counts. */
export const findReceiver = (receivers: Named<ScenarioReceiver>, name: string): string | undefined =>
  Object.hasOwn(receivers, name)
    ? name
    : Object.keys(receivers).find((other) => receivers[other]?.alertmanager?.receiver === name);

export const alertReceivers: Codec<Named<ScenarioReceiver>> = named((name, written) => {
  checkName(name);
  if (isObject(written) && 'url' in written)
    throw new Error('a receiver of a scenario has no field "url". Leave it out, or name its file in `apply`');
  const json = checkFields(written, [...ROUTING_FIELDS, 'rotation', 'alertmanager'], 'receiver of a scenario');
  return {
    ...parseRouting(json),
    ...parseIntegration(json['alertmanager'], 'webhook'),
    ...('rotation' in json && { rotation: parseRotation(json['rotation']) }),
  };
});

export const inhibitions: Codec<Named<object>> = named((name, written) => {
  checkName(name);
  parseInhibition(written);
  return written as object;
});

export const routes: Codec<Named<object>> = named((name, written) => {
  checkName(name);
  parseRouteTree(written);
  return written as object;
});

export const silences: Codec<Named<object>> = named((id, written) => {
  checkName(id);
  parseSilence(written, 0);
  return written as object;
});

export const checks: Codec<Named<object>> = named((name, written) => {
  checkName(name);
  parseCheck(written);
  return written as object;
});
