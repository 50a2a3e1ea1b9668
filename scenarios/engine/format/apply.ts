// `apply`: adds the contents of users' files of rules and receivers to a scenario.
//
// Invariant: no address, proxy or secret of a receiver gets into a scenario. Only the fields that choose alerts are copied, and the run
// adds an address of its own. So no broker can send anything to the real receivers.
import { planFor } from '../../../src/actors/features/provisioning/plan-changes.ts';
import { planReceivers } from '../../../src/actors/features/provisioning/receiver-names.ts';
import type { RuleFile } from '../../../src/actors/features/provisioning/rule-file.ts';
import { BUILT_IN } from '../../../src/core/alerts/rules/built-in.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import { receiverSecrets } from '../../../src/core/alerts/receivers/receiver-secrets.ts';
import { kindOf } from '../../../src/core/alerts/receivers/all.ts';
import { parseRouting } from '../../../src/core/alerts/send/routing.ts';
import type { RuleJson } from '../../../src/core/alerts/rules/rule.ts';
import { isHttp } from '../../../src/core/base/net/http-url.ts';
import { isObject } from '../../../src/core/base/is-object.ts';
import type { ScenarioReceiver } from './alerts.ts';
import type { Scenario } from './scenario.ts';

/** `${NAME}`, `$NAME`, `{{ name }}`, `<secret>` or `__NAME__`, which another program replaces before the file is used. */
const VARIABLE = /\$[{(A-Z]|\{\{\s*\w[^.}]*\}\}|^<[^@]+>$|^[_@%]*[A-Z]+_[A-Z\d_@%]+$/;

/** Valid values, by the end of a field's name. */
const STAND_INS: readonly (readonly [field: RegExp, value: unknown])[] = [
  [/(?:proxy|proxy_url|dashboard|ca|tls)$/, ''],
  [/url$/, 'https://example.invalid/…'],
  [/smarthost$/, 'example.invalid:25'],
  [/(?:^|_)(?:from|to)$/, 'nobody@example.invalid'],
  [/(?:port|_id)$/, 1],
  [/(?:server|hello|key|token|secret|password|username|credentials)$/, 'unknown'],
];

/** @param isListed true within a list of receivers, as in an alertmanager.yml. Those are checked like real ones, so their URLs hide nothing. */
function fillIn(value: unknown, isListed: boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => fillIn(item, isListed));
  if (!isObject(value)) return value;
  const fields = Object.entries(value).map(([field, item]) => {
    const text = [item].flat().find((one) => typeof one === 'string' && VARIABLE.test(one)) as string | undefined;
    const isInFile = field.endsWith('_file') && typeof item === 'string';
    // A URL with a variable in its path still tells the kind of its receiver.
    const isUnknown = isInFile || (text !== undefined && !(field === 'url' && isHttp(text) && !text.includes('{{')));
    const name = field.replace(/_file$/, '');
    const standIn = isUnknown ? STAND_INS.find(([pattern]) => pattern.test(name))?.[1] : undefined;
    if (standIn === undefined) return [field, field === 'match' ? item : fillIn(item, isListed)];
    if (isListed && typeof standIn === 'string') return [name, standIn.replace('…', 'unknown')];
    return [name, name === 'url' && value['kind'] === 'email' ? 'smtp://example.invalid/…' : standIn];
  });
  return Object.fromEntries(fields);
}

/** Replaces the secrets that a document takes from files or variables. A machine that runs tests should not need them. */
export function withoutSecrets(content: unknown): unknown {
  if (!isObject(content)) return content;
  const sections = Object.entries(content).filter(([name]) => name === 'global' || name === 'receivers');
  return { ...content, ...(fillIn(Object.fromEntries(sections), Array.isArray(content['receivers'])) as object) };
}

/** A heartbeat gets no alerts, so it is left out. */
function withoutAddress([name, written]: readonly [string, RuleJson]): [string, ScenarioReceiver][] {
  const { kind, rotation, alertmanager } = parseReceiver(receiverSecrets.standIn(written));
  const { isWatchdog, managesAlerts } = kindOf({ kind });
  const receiver: ScenarioReceiver = {
    ...parseRouting(written),
    ...(managesAlerts && { kind }),
    ...(rotation && { rotation }),
    ...(alertmanager && {
      alertmanager: { type: 'webhook', receiver: alertmanager.receiver, send_resolved: alertmanager.send_resolved },
    }),
  };
  return isWatchdog ? [] : [[name, receiver]];
}

/** Documents get the names that they would get in a new cluster. One of the scenario replaces one of the files with the same name. */
export function withRuleFile(scenario: Scenario, file: RuleFile): Scenario {
  const builtIn = new Map([...BUILT_IN].map(([name, { json }]) => [name, json]));
  const integrations = planReceivers(file.alertmanager?.integrations ?? [], new Map(), file.receivers, '').named;
  const receivers = [...file.receivers, ...integrations].flatMap(withoutAddress);
  return {
    ...scenario,
    rules: { ...Object.fromEntries(planFor(file, 'rules', builtIn, () => true).named), ...scenario.rules },
    recording: Object.fromEntries(planFor(file, 'recording', new Map(), () => true).named),
    receivers: { ...Object.fromEntries(receivers), ...scenario.receivers },
    routes: { ...Object.fromEntries(file.routes), ...scenario.routes },
    inhibitions: { ...Object.fromEntries(file.inhibitions), ...scenario.inhibitions },
  };
}
