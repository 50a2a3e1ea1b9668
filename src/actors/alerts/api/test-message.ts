// Sends a receiver a message that says it is a test. That of a rotation goes to the receiver on duty.
import { receiverKind } from '../../../core/alerts/kinds.ts';
import { ABOUT_CLUSTER, type NotifiedAlert } from '../../../core/alerts/messages/notification.ts';
import { rostersOf } from '../../../core/alerts/on-call/roster.ts';
import { refuseCycle } from '../../../core/alerts/on-call/warnings.ts';
import { receiverSecrets } from '../../../core/alerts/receivers/receiver-secrets.ts';
import { maskedUrl } from '../../../core/alerts/receivers/parse-receiver.ts';
import { DEFAULT_SEVERITY } from '../../../core/alerts/rules/rule.ts';
import { parseDocument } from '../../../core/features/control/document-kind.ts';
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import { finish } from '../../../core/base/work.ts';
import { missingDocument } from '../../cluster/control/document-store.ts';
import type { ReceiverDraft } from '../alerts.ts';
import type { AlertContext } from '../context.ts';
import { getsAlerts } from '../documents.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

/** The same rules as in saving decide which stored secrets a draft gets. With the version 0, it is new, and gets none. */
function parseDraft(
  name: string,
  { written, version }: ReceiverDraft,
  stored: Receiver | undefined,
  now: number,
): Receiver {
  const before = version === 0 ? undefined : stored;
  const whole = receiverSecrets.restore(written, before, version !== undefined);
  return finish(parseDocument(receiverKind, name, whole, { now, ...(before && { before }) }));
}

export async function sendTestMessage(ports: AlertContext, name: string, draft?: ReceiverDraft): Promise<void> {
  await ports.caughtUp();
  const now = ports.clock.now();
  const all = new Map(ports.allReceivers());
  if (draft !== undefined) all.set(name, parseDraft(name, draft, all.get(name), now));
  if (draft !== undefined) refuseCycle(name, all);
  const onDuty =
    rostersOf(new Map([...all].filter(getsAlerts)))
      .at(now)
      .ways.get(name)?.receiver ?? name;
  const receiver = all.get(onDuty);
  if (receiver === undefined) throw missingDocument(receiverKind, name);
  if (receiver.rotation !== undefined)
    throw new VedetteError('FAILED_PRECONDITION', `nobody is on duty for ${name} now: test one of its receivers`);
  const alert: NotifiedAlert = {
    id: `test/${name}/${now}`,
    rule: 'notify-test',
    isTest: true,
    ...ABOUT_CLUSTER,
    severity: DEFAULT_SEVERITY,
    severityLabel: DEFAULT_SEVERITY,
    value: 0,
    text: `This is a test of the receiver ${name}. Nothing is wrong.`,
    why: '',
    firedMs: now,
    endedMs: null,
  };
  const outcome = await ports.send(receiver, [alert]);
  if (outcome.type !== 'sent')
    throw unavailable(`${onDuty} (${maskedUrl(receiver.url)}) did not accept the message: ${outcome.reason}`);
}
