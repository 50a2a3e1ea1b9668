// The dialog for a receiver: where its messages go, which alerts it gets, and when.
import { createSignal, For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { createChange } from '../../../answers/change.ts';
import { createSaver } from '../../../answers/save-document.ts';
import { dashboardUrl } from '../../../frame/address.ts';
import { type Json, messageOf, request } from '../../../parts/api.ts';
import { Checkbox } from '../../../parts/checkbox.tsx';
import {
  Field,
  FormDialog,
  labelsIn,
  labelsText,
  MATCHERS_HINT,
  matchersIn,
  namesIn,
} from '../../../parts/form-dialog.tsx';
import { ManualLink } from '../../../parts/manual-link.tsx';
import type { Receiver } from '../alerts-data.ts';
import { createMailForm, MailFields, throwWithLabels } from './mail-fields.tsx';
import { createHoursForm, HoursFields } from '../on-call/hours-fields.tsx';
import { createRotationForm, RotationFields } from '../on-call/rotation-fields.tsx';

type Kind = Receiver['kind'];

/** For each kind in the menu: its name, an example of its URL, and what its secret is, if it has one. */
const KINDS: Readonly<Partial<Record<Kind, readonly [name: string, url: string, secret?: string]>>> = {
  webhook: ['Webhook with JSON', 'https://example.com/hook'],
  email: ['E-mail', 'smtp://USER:PASSWORD@HOST:587/?from=…&to=…'],
  slack: ['Slack', 'https://hooks.slack.com/services/…'],
  teams: ['Teams', 'the URL of the workflow'],
  discord: ['Discord', 'https://discord.com/api/webhooks/…'],
  telegram: ['Telegram', 'https://api.telegram.org/botTOKEN/sendMessage?chat_id=ID'],
  dingtalk: ['DingTalk', 'the URL of the robot', 'Key for signing'],
  feishu: ['Feishu', 'the URL of the robot', 'Key for signing'],
  wecom: ['WeCom', 'the URL of the robot'],
  ntfy: ['ntfy', 'https://ntfy.sh/TOPIC', 'Access token'],
  pagerduty: ['PagerDuty', 'https://events.pagerduty.com/v2/enqueue', 'Integration key'],
  alertmanager: ['Alertmanager', 'http://HOST:9093/api/v2/alerts'],
  heartbeat: ['Heartbeat', 'the URL that a watchdog expects to be called'],
  rotation: ['Rotation of other receivers', ''],
};

const LABELS = {
  after: '“Send only after”',
  repeat: '“Remind every”',
  url: 'The URL',
  dashboard: 'The address of the dashboard',
};

/** One list: without the braces that an item may have. */
const matchersText = (matchers: readonly string[]): string =>
  matchers.map((text) => text.trim().replace(/^\{(.*?),?\s*\}$/s, '$1')).join(', ');

/** Makes a valid name of what somebody has typed: `Ops mail` becomes `ops-mail`. '' if nothing of it is left. */
export function receiverName(typed: string): string {
  if (/^[A-Za-z0-9][\w.-]{0,63}$/.test(typed.trim())) return typed.trim();
  const plain = typed.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase();
  return (plain.match(/[a-z0-9]+/g) ?? []).join('-').slice(0, 64);
}

/** The address in a text that is one and no URL; otherwise ''. */
export const mailAddressIn = (text: string): string =>
  /^(?:mailto:)?([^\s@:/?]+@[^\s:/?]+)$/.exec(text.trim())?.[1] ?? '';

export const createReceiverSaver = () =>
  createSaver('a receiver', (name) => request('GET /api/v1/alerts/receivers/{name}', { params: { name } }));

/** A receiver that refuses a test message has the same code as an outage of the brokers, but its reason is what the user wants to see. */
export function throwRefusal(error: unknown): never {
  throw new Error(messageOf(error));
}

/** Sends a test message with what the form has now. */
function TestButton(props: { send: () => Promise<unknown> }) {
  const test = createChange(() => props.send());
  const [wasSent, setSent] = createSignal(false);
  async function press(form: HTMLFormElement | null): Promise<void> {
    if (form?.reportValidity() !== false && (await test.run())) setSent(true);
  }
  function result(): readonly [text: string, tone?: string] {
    if (test.isUnderWay()) return ['Sending …'];
    if (test.problem() !== null) return [test.problem() ?? '', 'bad'];
    return wasSent() ? ['The test message was accepted. Nothing is saved yet.', 'ok'] : [''];
  }
  return (
    <div class="receiver-test">
      <button type="button" aria-busy={test.isUnderWay()} onClick={(event) => void press(event.currentTarget.form)}>
        Send a test
      </button>
      <span role="status" data-tone={result()[1]}>
        {result()[0]}
      </span>
    </div>
  );
}

function KindField(props: { kind: string; isNew: boolean; onChoose: (kind: string) => void }) {
  return (
    <label>
      <span>Kind</span>
      <select onChange={(event) => props.onChoose(event.currentTarget.value)}>
        <Show when={props.isNew}>
          <option value="">as the URL says</option>
        </Show>
        <For each={Object.entries(KINDS)}>
          {([kind, [name]]) => (
            <option value={kind} selected={props.kind === kind}>
              {name}
            </option>
          )}
        </For>
      </select>
    </label>
  );
}

function createReceiverForm(before: Receiver | undefined, props: { name: string; url: string }) {
  const hours = createHoursForm(before?.during);
  const rotation = createRotationForm(before?.rotation);
  const recipient = before ? '' : mailAddressIn(props.url);
  const mail = createMailForm(before?.mail, recipient);
  const { severity = [], hosts = [], labels = {}, matchers = [] } = before?.match ?? {};
  const [isFallback, setFallback] = createSignal(before?.fallback === true);
  const [hasLogLines, setLogLines] = createSignal(before?.logLines === true);
  const first = {
    ...{
      name: before?.name ?? props.name,
      url: before || recipient ? '' : props.url,
      kind: before?.kind ?? (recipient === '' ? '' : 'email'),
      secret: '',
    },
    ...{
      severity: severity.join(', '),
      hosts: hosts.join(', '),
      labels: labelsText(labels),
      matchers: matchersText(matchers),
    },
    ...{ after: before?.after ?? '', repeat: before?.repeat ?? '', dashboard: before?.dashboard ?? dashboardUrl },
  };
  const [form, setForm] = createStore({ ...first });
  const bound = (name: keyof typeof form) => ({ value: form[name], onInput: (text: string) => setForm(name, text) });

  /** A receiver of alertmanager.yml has no fields for mail. */
  const isMail = () => form.kind === 'email' && (before?.kind !== 'email' || before.mail !== undefined);
  const name = () => before?.name ?? (receiverName(form.name) || form.kind || 'receiver');

  /** A field that was not touched keeps its value, even if its text would be read differently. */
  const routing = () => ({
    match: {
      severity: form.severity === first.severity ? severity : namesIn(form.severity),
      hosts: form.hosts === first.hosts ? hosts : namesIn(form.hosts),
      labels: form.labels === first.labels ? labels : labelsIn(form.labels),
      matchers: form.matchers === first.matchers ? matchers : matchersIn(form.matchers),
    },
    fallback: isFallback(),
    after: form.after.trim(),
    repeat: form.repeat.trim(),
    ...hours.body(),
  });

  const address = () => ({
    ...(form.kind !== 'heartbeat' && { dashboard: form.dashboard }),
    ...(isMail() ? { mail: mail.body() } : form.url !== '' && { url: form.url.trim() }),
    ...(form.kind !== '' && { kind: form.kind as Kind }),
    ...(form.secret !== '' && { secret: form.secret }),
    ...(form.kind !== 'heartbeat' && hasLogLines() && { logLines: true }),
    // The dialog has no fields for these.
    ...(form.kind !== 'heartbeat' && before?.groupBy && { groupBy: before.groupBy }),
    ...(form.kind === before?.kind && before.alertmanager && { alertmanager: before.alertmanager }),
  });

  function call() {
    // With the version, the brokers keep the fields that the dialog does not send.
    const body: Json<'NewReceiver'> = {
      version: before?.version ?? 0,
      ...(form.kind === 'rotation' ? { rotation: rotation.body() } : address()),
      ...(form.kind !== 'heartbeat' && routing()),
    };
    return { params: { name: name() }, body };
  }

  return {
    form,
    setForm,
    bound,
    isFallback,
    setFallback,
    hasLogLines,
    setLogLines,
    hours,
    rotation,
    mail,
    isMail,
    name,
    call,
  };
}

/** @param before missing for a new receiver. */
export function ReceiverDialog(props: {
  before?: Receiver | undefined;
  all: readonly Receiver[];
  name: string;
  url: string;
  onClose: () => void;
}) {
  // A copy, because the page keeps reloading the receiver.
  const before = props.before && { ...props.before };
  const { form, setForm, bound, isFallback, setFallback, hasLogLines, setLogLines, hours, rotation, ...draft } =
    createReceiverForm(before, props);
  const saveAs = createReceiverSaver();
  const put = (body: Json<'NewReceiver'>) =>
    request('PUT /api/v1/alerts/receivers/{name}', { params: { name: draft.name() }, body });
  const save = async () => saveAs(draft.name(), draft.call().body, put).catch(throwWithLabels);
  const about = () => (form.kind === '' ? undefined : KINDS[form.kind as Kind]);
  const others = () =>
    props.all.flatMap(({ name, kind }) => (kind === 'heartbeat' || name === draft.name() ? [] : name));

  return (
    <FormDialog
      title={before?.name ?? 'New receiver'}
      action="Save receiver"
      save={save}
      labels={LABELS}
      onClose={props.onClose}
    >
      <div class="pair">
        <Show when={before === undefined}>
          <Field label="Name" hint="ops" required {...bound('name')} />
        </Show>
        <KindField kind={form.kind} isNew={before === undefined} onChoose={(kind) => setForm('kind', kind)} />
      </div>
      <Show when={form.name.trim() !== '' && draft.name() !== form.name.trim()}>
        <p class="muted small">Rules and commands will call it {draft.name()}.</p>
      </Show>
      <Show when={draft.isMail()}>
        <MailFields mail={draft.mail} />
      </Show>
      <Show when={form.kind === 'rotation'}>
        <RotationFields form={rotation} names={others()} />
      </Show>
      <Show when={form.kind !== 'rotation' && !draft.isMail()}>
        <Field
          label="URL"
          hint={before?.url ? `unchanged: ${before.url}` : (about()?.[1] ?? 'https://… or smtp://…')}
          required={!before?.url}
          {...bound('url')}
        />
      </Show>
      <Show when={about()?.[2]}>
        {(label) => <Field label={label()} type="password" hint={before ? 'unchanged' : ''} {...bound('secret')} />}
      </Show>
      <TestButton
        send={() =>
          request('POST /api/v1/alerts/receivers/{name}/try', draft.call()).catch(throwRefusal).catch(throwWithLabels)
        }
      />
      <Show
        when={form.kind !== 'heartbeat'}
        fallback={
          <p class="muted small">
            It gets no alerts. It is called every minute, so that a service notices when vedette is dead.
          </p>
        }
      >
        <h3>Which alerts</h3>
        <Show when={before?.memberOf}>
          {(names) => (
            <p class="muted small">
              It gets the alerts of {names().join(', ')} in its shifts. A filter here adds others, at any time.
            </p>
          )}
        </Show>
        <div class="pair">
          <Field label="Severities" hint="all; or critical" {...bound('severity')} />
          <Field label="Hosts" hint="all; or db-*, web-1" {...bound('hosts')} />
        </div>
        <Field label="Labels of the alert or host" hint="any; or team=storage" {...bound('labels')} />
        <Field label="Matchers, as in Alertmanager" hint={MATCHERS_HINT} {...bound('matchers')} />
        <Checkbox label="Only alerts that go to no other receiver" value={isFallback()} onInput={setFallback} />
        <HoursFields form={hours} />
        <h3>While nobody acknowledges</h3>
        <div class="pair">
          <Field label="Send only after" hint="at once; or 15m" {...bound('after')} />
          <Field label="Remind every" hint="never; or 4h" {...bound('repeat')} />
        </div>
        <Show when={form.kind !== 'rotation'}>
          <Field label="Address of the dashboard, for links" {...bound('dashboard')} />
          <Checkbox label="Add log lines, which may hold secrets" value={hasLogLines()} onInput={setLogLines} />
        </Show>
      </Show>
      <ManualLink page="receivers" />
    </FormDialog>
  );
}
