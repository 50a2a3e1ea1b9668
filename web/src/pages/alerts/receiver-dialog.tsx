// The dialog for a receiver: where its messages go, which alerts it gets, and when.
import { createSignal, For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { dashboardUrl } from '../../frame/address.ts';
import { type Json, request } from '../../parts/api.ts';
import {
  Field,
  FormDialog,
  labelsIn,
  labelsText,
  MATCHERS_HINT,
  matchersIn,
  namesIn,
} from '../../parts/form-dialog.tsx';
import type { Receiver } from './alerts-data.ts';
import { createHoursForm, HoursFields } from './on-call/hours-fields.tsx';
import { createRotationForm, RotationFields } from './on-call/rotation-fields.tsx';

type Kind = Receiver['kind'];

/** For each kind: its name, an example of its URL, and what its secret is, if it has one. */
const KINDS: Readonly<Record<Kind, readonly [name: string, url: string, secret?: string]>> = {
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

/** One list: without the braces that an item may have. */
const matchersText = (matchers: readonly string[]): string =>
  matchers.map((text) => text.trim().replace(/^\{(.*?),?\s*\}$/s, '$1')).join(', ');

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

const Switch = (props: { label: string; isOn: boolean; onChange: (isOn: boolean) => void }) => (
  <label>
    <input type="checkbox" checked={props.isOn} onChange={(event) => props.onChange(event.target.checked)} />{' '}
    {props.label}
  </label>
);

function createReceiverForm(before: Receiver | undefined, props: { name: string; url: string }) {
  const hours = createHoursForm(before?.during);
  const rotation = createRotationForm(before?.rotation);
  const { severity = [], hosts = [], labels = {}, matchers = [] } = before?.match ?? {};
  const [isFallback, setFallback] = createSignal(before?.fallback === true);
  const [hasLogLines, setLogLines] = createSignal(before?.logLines === true);
  const first = {
    ...{ name: before?.name ?? props.name, url: before ? '' : props.url, kind: before?.kind ?? '', secret: '' },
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

  /** A field that was not touched keeps its value, even if its text would be read differently. */
  const routing = () => ({
    match: {
      severity: form.severity === first.severity ? severity : namesIn(form.severity),
      hosts: form.hosts === first.hosts ? hosts : namesIn(form.hosts),
      labels: form.labels === first.labels ? labels : labelsIn(form.labels),
      // Brokers of release 0.2.0 refuse the newer fields, even if they are empty.
      ...(form.matchers.trim() !== '' && {
        matchers: form.matchers === first.matchers ? matchers : matchersIn(form.matchers),
      }),
    },
    ...(isFallback() && { fallback: true }),
    after: form.after.trim(),
    repeat: form.repeat.trim(),
    ...hours.body(),
  });

  const address = () => ({
    dashboard: form.dashboard,
    ...(form.url !== '' && { url: form.url.trim() }),
    ...(form.kind !== '' && { kind: form.kind as Kind }),
    ...(form.secret !== '' && { secret: form.secret }),
    ...(form.kind !== 'heartbeat' && hasLogLines() && { logLines: true }),
    // The dialog has no fields for these.
    ...(form.kind !== 'heartbeat' && before?.groupBy && { groupBy: before.groupBy }),
    ...(form.kind === before?.kind && before.alertmanager && { alertmanager: before.alertmanager }),
  });

  async function save(): Promise<Json<'SavedReceiver'>> {
    // With the version, the brokers keep the fields that the dialog does not send.
    const body: Json<'NewReceiver'> = {
      version: before?.version ?? 0,
      ...(form.kind === 'rotation' ? { rotation: rotation.body() } : address()),
      ...(form.kind !== 'heartbeat' && routing()),
    };
    return request('PUT /api/v1/alerts/receivers/{name}', { params: { name: form.name }, body });
  }

  return { form, setForm, bound, isFallback, setFallback, hasLogLines, setLogLines, hours, rotation, save };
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
  const { form, setForm, bound, isFallback, setFallback, hasLogLines, setLogLines, hours, rotation, save } =
    createReceiverForm(before, props);
  const about = () => (form.kind === '' ? undefined : KINDS[form.kind as Kind]);
  const others = () => props.all.flatMap(({ name, kind }) => (kind === 'heartbeat' || name === form.name ? [] : name));

  return (
    <FormDialog title={before?.name ?? 'New receiver'} action="Save receiver" save={save} onClose={props.onClose}>
      <div class="pair">
        <Show when={before === undefined}>
          <Field label="Name" hint="ops" required {...bound('name')} />
        </Show>
        <KindField kind={form.kind} isNew={before === undefined} onChoose={(kind) => setForm('kind', kind)} />
      </div>
      <Show when={form.kind !== 'rotation'} fallback={<RotationFields form={rotation} names={others()} />}>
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
        <Switch label="Only alerts that go to no other receiver" isOn={isFallback()} onChange={setFallback} />
        <HoursFields form={hours} />
        <h3>While nobody acknowledges</h3>
        <div class="pair">
          <Field label="Send only after" hint="at once; or 15m" {...bound('after')} />
          <Field label="Remind every" hint="never; or 4h" {...bound('repeat')} />
        </div>
        <Show when={form.kind !== 'rotation'}>
          <Field label="Address of the dashboard, for links" {...bound('dashboard')} />
          <Switch label="Add log lines, which may hold secrets" isOn={hasLogLines()} onChange={setLogLines} />
        </Show>
      </Show>
    </FormDialog>
  );
}
