// The fields of an e-mail receiver.
import { createStore } from 'solid-js/store';
import { type Json, messageOf } from '../../../parts/api.ts';
import { Field } from '../../../parts/form-dialog.tsx';

type Mail = NonNullable<Json<'Receiver'>['mail']>;

/** Splits at commas and semicolons, and at the spaces between plain addresses. */
const addressesIn = (text: string): string[] =>
  text
    .split(/[,;]/)
    .flatMap((part) => (part.includes('<') ? part.trim() : part.split(/\s+/)))
    .filter(Boolean);

const LABELS: Readonly<Record<string, string>> = {
  server: 'Mail server',
  port: 'Port',
  security: 'Security',
  user: 'User',
  password: 'Password',
  from: 'Sender',
  to: 'A recipient',
};

/** Throws an error of the API again, with the labels of this form in the place of its fields. A host may be named `mail.to`, too. */
export function throwWithLabels(error: unknown): never {
  const field = /(?<=^|write |both | and )mail\.(server|port|security|user|password|from|to)(?= )/g;
  const message = messageOf(error).replaceAll(field, (_, name: string) => LABELS[name] ?? name);
  throw message === messageOf(error) ? error : new Error(message);
}

/** @param to the first recipient of a new receiver. */
export function createMailForm(before: Mail | undefined, to: string) {
  const [form, setForm] = createStore({
    server: before?.server ?? '',
    port: String(before?.port ?? 587),
    security: before?.security ?? 'starttls',
    user: before?.user ?? '',
    password: '',
    from: before?.from ?? '',
    to: before?.to.join(', ') ?? to,
  });
  function body(): Mail {
    if (!/^\d+$/.test(form.port.trim())) throw new Error(`Port is “${form.port}”. Write a number, such as 587.`);
    // Without a password, the brokers keep the stored one, or say why they do not.
    const { password, ...others } = form;
    return { ...others, port: Number(form.port), to: addressesIn(form.to), ...(password !== '' && { password }) };
  }
  const keepsPassword = (): boolean =>
    before?.password !== undefined &&
    form.user !== '' &&
    form.server.trim().toLowerCase() === before.server &&
    Number(form.port) === before.port &&
    form.security === before.security;
  return { form, setForm, body, keepsPassword };
}

export function MailFields(props: { mail: ReturnType<typeof createMailForm> }) {
  const { form, setForm, keepsPassword } = props.mail;
  const bound = (name: Exclude<keyof typeof form, 'security'>) => ({
    value: form[name],
    onInput: (text: string) => setForm(name, text),
  });
  function choose(security: string): void {
    const isTls = security === 'tls';
    setForm('security', isTls || security === 'none' ? security : 'starttls');
    if (form.port === (isTls ? '587' : '465')) setForm('port', isTls ? '465' : '587');
  }
  return (
    <>
      <Field label="Recipients" hint="ops@example.com, ana@example.com" required {...bound('to')} />
      <div class="pair">
        <Field label="Sender" hint="vedette@example.com" required {...bound('from')} />
        <Field label="Mail server" hint="smtp.example.com" required {...bound('server')} />
      </div>
      <div class="pair">
        <label>
          <span>Security</span>
          <select value={form.security} onChange={(event) => choose(event.currentTarget.value)}>
            <option value="starttls">STARTTLS</option>
            <option value="tls">TLS from the start</option>
            <option value="none">None: may go in the clear</option>
          </select>
        </label>
        <Field label="Port" required {...bound('port')} />
      </div>
      <div class="pair">
        <Field label="User" hint="none" {...bound('user')} />
        <Field label="Password" type="password" hint={keepsPassword() ? 'unchanged' : ''} {...bound('password')} />
      </div>
    </>
  );
}
