// Answers hide the secrets of a receiver, so a change need not repeat them.
import { type Fields, HIDDEN, refuseChangedHidden, type Secrets } from '../../features/control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import { hideSettings, restoreSettings } from '../alertmanager/hidden-settings.ts';
import { hasMailFields, shownMail, withMailUrl } from './mail-fields.ts';
import { isRotation, maskedUrl } from './parse-receiver.ts';
import { kindAt, kindOf } from './all.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';
import type { Receiver } from './receiver.ts';

export const shownReceiver = ({ kind, url, secret, ca, former: _, routed: __, proxy, ...open }: Receiver) => ({
  ...{ kind, url: maskedUrl(url), ...open },
  ...(hasMailFields({ kind, ...open }) && { mail: shownMail(url) }),
  ...(open.alertmanager && { alertmanager: hideSettings(open.alertmanager, 'alertmanager') }),
  ...(secret !== '' && { secret: HIDDEN }),
  ...(ca !== undefined && { ca: HIDDEN }),
  ...(proxy !== undefined && { proxy: maskedUrl(proxy) }),
});

const isMasked = (url: unknown): url is string =>
  typeof url === 'string' && isUrl(url) && url.trim() === maskedUrl(url) && url.endsWith(HIDDEN);

/** An edit keeps the hidden fields even with a new URL, but the secret only on the same server. */
function withStored(written: Fields, before: Receiver, isEdit: boolean): Fields {
  const { url = maskedUrl(before.url), ...given } = written;
  const { kind, secret, proxy, ca } = before;
  const keepsUrl = url === maskedUrl(before.url);
  const isSameServer = typeof url === 'string' && isUrl(url) && maskedUrl(url) === maskedUrl(before.url);
  return {
    ...((keepsUrl || isEdit) && { secret: isSameServer ? secret : '', proxy, ca }),
    ...(keepsUrl && { kind }),
    ...given,
    ...(proxy !== undefined && given['proxy'] === maskedUrl(proxy) && { proxy }),
    ...(secret !== '' && isSameServer && given['secret'] === HIDDEN && { secret }),
    ...(ca !== undefined && given['ca'] === HIDDEN && { ca }),
    url: keepsUrl ? before.url : url,
  };
}

/** Like the secret, those in the settings go only to the same server. */
function withSettings(whole: Fields, before: Receiver | undefined): Fields {
  const { url, alertmanager } = whole;
  if (alertmanager === undefined) return whole;
  const isSameServer = typeof url === 'string' && isUrl(url) && maskedUrl(url) === maskedUrl(before?.url ?? '');
  const stored = isSameServer ? before?.alertmanager : undefined;
  return { ...whole, alertmanager: restoreSettings(alertmanager, stored, 'alertmanager') };
}

/** Only the parameters that the kind needs, because others get a warning. */
function standInQuery(url: string, { kind, secret }: Fields): string {
  const { needs, parameters = [] } = kindOf({ kind: typeof kind === 'string' ? kind : kindAt(toUrl(url)) });
  // Without a secret, the key is among the parameters.
  return `?${new URLSearchParams(needs ?? Object.fromEntries(secret ? [] : parameters.map((name) => [name, '1'])))}`;
}

export const receiverSecrets: Secrets<Receiver> = {
  restore(given, before, isEdit) {
    if (isRotation(given)) return given;
    const written = withMailUrl(given, before);
    const whole =
      before === undefined || before.rotation !== undefined
        ? written
        : withStored(written, before, isEdit || written['url'] !== given['url']);
    // Earlier releases stored such a URL. That receiver can still be changed.
    const changed = (['url', 'proxy', 'secret', 'ca'] as const).filter((field) => whole[field] !== before?.[field]);
    for (const field of changed) refuseChangedHidden(field, whole[field]);
    const hidden = changed.find((field) => typeof whole[field] === 'string' && whole[field].includes(HIDDEN));
    if (hidden === undefined) return withSettings(whole, before);
    throw invalidArgument(
      hidden,
      `${hidden} has ${HIDDEN} in place of a secret, but no such ${hidden} is stored: write it in full`,
    );
  },
  standIn(given) {
    const written = withMailUrl(given, undefined, true);
    return {
      ...written,
      ...(isMasked(written['url']) && { url: `${written['url']}${standInQuery(written['url'], written)}` }),
      ...(written['secret'] === HIDDEN && { secret: '1' }),
      ...(written['ca'] === HIDDEN && { ca: undefined }),
    };
  },
};
