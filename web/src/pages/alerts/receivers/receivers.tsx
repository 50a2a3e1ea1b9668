// The list of receivers, and the form for a new one.
import { createSignal, For, Show } from 'solid-js';
import { hoursText, rotationText } from '../../../../../src/core/alerts/on-call/duty-text.ts';
import { combine, mapAnswer } from '../../../answers/answer.ts';
import { Answered } from '../../../answers/answered.tsx';
import { createChange } from '../../../answers/change.ts';
import { dashboardUrl } from '../../../frame/address.ts';
import { request } from '../../../parts/api.ts';
import { ChangeButton } from '../../../answers/change-button.tsx';
import { selectorText } from '../../../parts/form-dialog.tsx';
import { count, spanText } from '../../../parts/format.ts';
import { activeAlerts } from '../../../store/alerts.ts';
import { DeleteButton } from '../../../parts/delete-button.tsx';
import { Problem } from '../../../parts/problem.tsx';
import { may } from '../../../store/session.ts';
import type { AlertsData, Receiver } from '../alerts-data.ts';
import { failureOfReceiver } from '../alert-facts.ts';
import { dependentsOfReceiver } from '../dependents.ts';
import { createReceiverSaver, mailAddressIn, ReceiverDialog, receiverName, throwRefusal } from './receiver-dialog.tsx';

/** `critical alerts of db-*, after 15 min, again every 4 h` */
function routingText(receiver: Receiver): string {
  const {
    kind,
    match = {},
    fallback,
    after,
    repeat,
    logLines,
    during,
    rotation,
    memberOf,
    groupBy,
    alertmanager,
  } = receiver;
  const { severity, hosts, ...others } = match;
  if (kind === 'heartbeat') return 'called every minute';
  const which = `${severity?.join(' or ') ?? 'all'} alerts${hosts ? ` of ${hosts.join(', ')}` : ''}`;
  const own = `${which}${selectorText(others) && ` with ${selectorText(others)}`}${fallback ? ' that go to no other receiver' : ''}`;
  return [
    ...(memberOf ? [`the alerts of ${memberOf.join(', ')} in its shifts`] : []),
    ...(alertmanager ? [`the alerts that alertmanager.yml routes to ${String(alertmanager['receiver'])}`] : []),
    ...(!(memberOf || alertmanager) || receiver.match || fallback ? [own] : []),
    ...(groupBy ? [groupBy.includes('...') ? 'one by one' : `grouped by ${groupBy.join(' and ')}`] : []),
    ...(rotation ? [`to ${rotationText({ ...rotation, shift: spanText(rotation.shift) })}`] : []),
    ...(rotation?.overrides ? [count(rotation.overrides.length, 'override')] : []),
    ...(during ? [hoursText(during)] : []),
    ...(after ? [`after ${spanText(after)}`] : []),
    ...(repeat ? [`again every ${spanText(repeat)}`] : []),
    ...(logLines ? ['with log lines'] : []),
  ].join(', ');
}

function Words(props: { receiver: Receiver }) {
  return (
    <div class="words">
      <p>{routingText(props.receiver)}</p>
      <Show when={props.receiver.mail}>{(mail) => <p class="small muted">to {mail().to.join(', ')}</p>}</Show>
      <For each={props.receiver.routeTimes}>{(times) => <p class="small muted">The route {times}</p>}</For>
      <Show when={failureOfReceiver(props.receiver.name, activeAlerts())}>
        {(alert) => <p class="small warning">{alert().text}</p>}
      </Show>
      <For each={props.receiver.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
    </div>
  );
}

function Delete(props: { receiver: Receiver; data: AlertsData }) {
  const { receivers, rules } = props.data.answers;
  const dependents = () =>
    mapAnswer(combine({ receivers: receivers(), rules: rules() }), (all) =>
      dependentsOfReceiver(props.receiver, all.receivers.receivers, all.rules.rules),
    );
  return (
    <DeleteButton
      label={`Delete ${props.receiver.name}`}
      question={`Delete the ${props.receiver.rotation ? 'rotation' : 'receiver'} ${props.receiver.name}?`}
      dependents={dependents()}
      onDelete={() => request('DELETE /api/v1/alerts/receivers/{name}', { params: { name: props.receiver.name } })}
    />
  );
}

function Test(props: { name: string }) {
  const [isSent, setSent] = createSignal(false);
  async function send(): Promise<void> {
    setSent(false);
    await request('POST /api/v1/alerts/receivers/{name}/test', { params: { name: props.name }, body: {} }).catch(
      throwRefusal,
    );
    setSent(true);
  }
  return (
    <ChangeButton class="plain" send={send}>
      {isSent() ? 'sent' : 'Test'}
    </ChangeButton>
  );
}

export function Receivers(props: { data: AlertsData }) {
  const [name, setName] = createSignal('');
  const [url, setUrl] = createSignal('');
  const [open, setOpen] = createSignal<{ readonly before?: Receiver } | null>(null);
  const saveAs = createReceiverSaver();
  const adding = createChange((valid: string) =>
    saveAs(valid, { url: url(), dashboard: dashboardUrl, version: 0 }, (body) =>
      request('PUT /api/v1/alerts/receivers/{name}', { params: { name: valid }, body }),
    ),
  );

  async function add(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    if (receiverName(name()) === '' || mailAddressIn(url()) !== '') setOpen({});
    else if (await adding.run(receiverName(name()))) clear();
  }
  function clear(): void {
    setName('');
    setUrl('');
  }

  return (
    <section class="card alert-list">
      <header>
        <p>A receiver gets a message when an alert fires, and when it ends.</p>
        <Show when={may('admin')}>
          <button type="button" class="primary" onClick={() => setOpen({})}>
            New receiver
          </button>
        </Show>
      </header>
      <Answered
        answer={props.data.answers.receivers()}
        what="the receivers"
        isNone={({ receivers }) => receivers.length === 0}
        none={<p class="empty muted">There is no receiver yet.</p>}
      >
        {(list) => (
          <For each={list().receivers}>
            {(entry) => (
              <div class="line">
                <div class="line-name" title={entry.url}>
                  <Show when={may('admin')} fallback={entry.name}>
                    <button type="button" onClick={() => setOpen({ before: entry })}>
                      {entry.name}
                    </button>
                  </Show>{' '}
                  <span class="pill">{entry.kind}</span>
                </div>
                <Words receiver={entry} />
                <Show when={may('admin')}>
                  <Test name={entry.name} />
                </Show>
                <Delete receiver={entry} data={props.data} />
              </div>
            )}
          </For>
        )}
      </Answered>
      <Show when={may('admin')}>
        <footer>
          <form onSubmit={(event) => void add(event)}>
            <input
              required
              placeholder="Name"
              title="A short name, such as ops"
              aria-label="Name of the receiver"
              value={name()}
              onInput={(event) => setName(event.currentTarget.value)}
            />
            <input
              required
              value={url()}
              onInput={(event) => setUrl(event.currentTarget.value)}
              autocomplete="off"
              placeholder="Webhook URL, or e-mail address"
              aria-label="URL of the receiver"
              title="A webhook of Slack, Telegram, Discord, Teams, DingTalk, Feishu or WeCom; https://ntfy.sh/TOPIC; an Alertmanager; an e-mail address; or any URL that takes JSON"
            />
            <button type="submit" aria-busy={adding.isUnderWay()}>
              Add
            </button>
          </form>
          <Problem text={adding.problem()} />
        </footer>
      </Show>
      <Show when={open()} keyed>
        {({ before }) => (
          <ReceiverDialog
            before={before}
            all={props.data.receivers()}
            name={name()}
            url={url()}
            onClose={() => {
              setOpen(null);
              if (before === undefined) clear();
            }}
          />
        )}
      </Show>
    </section>
  );
}
