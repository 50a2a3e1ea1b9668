// Sends a message by e-mail. The URL has the sender and the recipients: smtp://user:password@host/?from=…&to=…
import type { Fault } from '../../../core/alerts/messages/answers.ts';
import type { Payload } from '../../../core/alerts/messages/payloads.ts';
import { mailAddresses, type Receiver } from '../../../core/alerts/receiver.ts';
import { describeError } from '../../../core/errors.ts';
import { limits } from '../../../core/limits.ts';
import { NotSent } from '../../alerts/send-message.ts';
import { hostOf, isThisHost } from './proxy.ts';

/** The fields that nodemailer adds to its errors. */
interface MailError {
  readonly code?: string | undefined;
  readonly message: string;
  readonly response?: string | undefined;
  readonly responseCode?: number | undefined;
  readonly recipient?: string | undefined;
  readonly rejectedErrors?: readonly MailError[] | undefined;
}

const { sendMs } = limits.alerts;

const isFinal = ({ responseCode = 0 }: MailError): boolean => responseCode >= 500;

function refusedRecipients(errors: readonly MailError[]): NotSent {
  const named = errors.map(({ recipient, response, message }) => `${recipient} (${response ?? message})`);
  const deferred = errors.flatMap((error) => (isFinal(error) ? [] : (error.recipient ?? [])));
  return new NotSent(
    {
      fault: errors.some(isFinal) ? 'receiver' : 'passing',
      reason: `the mail server refused ${named.join(', ')}`,
      afterMs: null,
    },
    deferred,
  );
}

function notSent(error: MailError): NotSent {
  const { code, response = describeError(error) } = error;
  const fault: Fault = !isFinal(error) ? 'passing' : code === 'EMESSAGE' ? 'message' : 'receiver';
  const reason =
    code === 'EAUTH' ? `the mail server refused the user name or the password: ${response}` : describeError(error);
  return new NotSent({ fault, reason, afterMs: null });
}

export async function sendMail(
  { ca }: Receiver,
  { subject, body, recipients, ...payload }: Payload,
  proxy: string,
): Promise<void> {
  // Few brokers send mail, and loading nodemailer takes a while.
  const { createTransport } = await import('nodemailer');
  const url = new URL(payload.url);
  const { protocol, port, username, password } = url;
  const isLocal = proxy === '' && isThisHost(hostOf(url));
  const transport = createTransport({
    host: hostOf(url),
    secure: protocol === 'smtps:',
    ...(port !== '' && { port: Number(port) }),
    ...(username !== '' && { auth: { user: decodeURIComponent(username), pass: decodeURIComponent(password) } }),
    ...(proxy !== '' && { proxy }),
    // Otherwise the password is sent in the clear if the server does not offer STARTTLS.
    requireTLS: (password !== '' && !isLocal) || ca !== undefined,
    // A local Postfix has a certificate that it signed itself, and nobody can come between two programs of one host.
    tls: ca === undefined ? { rejectUnauthorized: !isLocal } : { ca },
    connectionTimeout: sendMs,
    greetingTimeout: sendMs,
    socketTimeout: sendMs,
  });
  const [from, to] = [mailAddresses(url, 'from'), mailAddresses(url, 'to')];
  const { rejectedErrors = [] } = await transport
    .sendMail({
      from,
      to,
      ...(recipients !== undefined && { envelope: { from, to: [...recipients] } }),
      // Mail programs would decode `=?…?=`.
      subject: `[vedette] ${subject.replaceAll('=?', '=\u200b?')}`,
      // Keeps out-of-office replies away.
      headers: { 'Auto-Submitted': 'auto-generated' },
      text: body,
    })
    .catch((error: MailError) => {
      // The other recipients have the mail from an earlier attempt.
      if (recipients !== undefined && error.rejectedErrors !== undefined) return error;
      throw notSent(error);
    })
    .finally(() => transport.close());
  if (rejectedErrors.length > 0) throw refusedRecipients(rejectedErrors);
}
