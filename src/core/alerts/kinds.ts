// Rules, silences and receivers as kinds of documents.
import { documentKind } from '../features/control/document-kind.ts';
import { silenceRoom } from '../features/control/documents.ts';
import { invalidArgument } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { tooLarge } from '../data/promql/regex.ts';
import { checkLogin } from '../base/net/url-login.ts';
import { parseStoredReceiver, withFormerKeys } from './receivers/former-keys.ts';
import { parseMatchers, regexSizeOf } from './send/matchers.ts';
import { receiverSecrets, shownReceiver } from './receivers/receiver-secrets.ts';
import { withDefaultSecurity } from './receivers/mail-security.ts';
import { parseReceiver } from './receivers/parse-receiver.ts';
import { checkName } from '../base/check-name.ts';
import { ruleJson } from './rules/rule.ts';
import { parseSilence, type Silence } from './send/silence.ts';
import { refuseUnclearZone } from './send/unclear-zones.ts';
import { readRule, storedRule, writtenRule } from './rules/stored-rule.ts';
import type { Receiver } from './receivers/receiver.ts';

export const ruleKind = documentKind({
  name: 'rule',
  noun: 'alert rule',
  plural: 'rules',
  path: '/api/v1/alerts/rules',
  onlyAnswered: ['error', 'errorUnknown'],
  read: readRule,
  parse: writtenRule,
  stored: storedRule,
  shown: ruleJson,
});

export const silenceKind = documentKind({
  name: 'silence',
  plural: 'silences',
  path: '/api/v1/silences',
  key: 'id',
  onlyAnswered: ['active', 'window', 'matching', 'by'],
  read: (_, stored) => parseSilence(stored, null),
  parse(id, written, { now, before }): Silence {
    checkName(id, 'id');
    const silence = parseSilence(written, now);
    refuseUnclearZone(silence.weekly?.zone, before?.weekly?.zone, 'weekly.zone');
    return silence;
  },
  quota: silenceRoom.quota,
  checkAmong(silence, others) {
    const sizeOf = ({ matchers }: Silence) => (matchers === undefined ? 0 : regexSizeOf(parseMatchers(matchers)));
    const { regexSizesMax } = limits.alerts.silences;
    const size = sizeOf(silence) && others().reduce((sum, other) => sum + sizeOf(other), sizeOf(silence));
    if (size > regexSizesMax)
      throw invalidArgument('matchers', tooLarge('the regular expressions of all silences need', size, regexSizesMax));
  },
  shown: (silence) => silence,
});

export const receiverKind = documentKind({
  name: 'receiver',
  plural: 'receivers',
  path: '/api/v1/alerts/receivers',
  onlyAnswered: ['matching', 'duty', 'memberOf', 'routeTimes'],
  read: (_, stored) => parseStoredReceiver(stored),
  parse(name, written, { before }): Receiver {
    checkName(name);
    const receiver = withDefaultSecurity(parseReceiver(written), before);
    for (const field of ['url', 'proxy'] as const)
      if (receiver[field] !== before?.[field]) checkLogin(receiver[field] ?? '', field);
    for (const { zone } of receiver.during ?? []) refuseUnclearZone(zone, undefined, 'during');
    refuseUnclearZone(receiver.rotation?.zone, undefined, 'rotation.zone');
    return withFormerKeys(receiver, before);
  },
  shown: shownReceiver,
  secrets: receiverSecrets,
});
