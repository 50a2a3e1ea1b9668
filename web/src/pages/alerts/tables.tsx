// The tables of the page: past alerts, rules, silences and receivers.
import { createSignal, For, Show } from 'solid-js';
import { count, duration, whenText } from '../../parts/format.ts';
import { activeAlerts, pastAlerts, type Rule } from '../../store/alerts.ts';
import { linkOf } from './alert-card.tsx';
import type { AlertsData } from './alerts-data.ts';
import { onlyAdmin } from '../../store/session.ts';

const SHOWN = 12;

export function Earlier() {
  return (
    <section class="card part">
      <header>
        <h2>Earlier</h2>
      </header>
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th>Ended</th>
              <th>What</th>
              <th class="number">Lasted</th>
            </tr>
          </thead>
          <tbody>
            <For each={pastAlerts().slice(0, SHOWN)} fallback={<Nothing text="No alert has ended yet." />}>
              {(alert) => (
                <tr>
                  <td>{whenText(alert.sinceMs)}</td>
                  <td class="words">
                    <a href={linkOf(alert, `?from=${alert.firedMs - 600_000}&to=${alert.sinceMs + 120_000}`)}>
                      {alert.text}
                    </a>
                  </td>
                  <td class="number">{duration(alert.sinceMs - alert.firedMs)}</td>
                </tr>
              )}
            </For>
          </tbody>
        </table>
      </div>
    </section>
  );
}

const Nothing = (props: { text: string }) => (
  <tr>
    <td class="muted" colSpan={3}>
      {props.text}
    </td>
  </tr>
);

/** `avg of system.cpu.utilization over 1m above 0.9 for 2m` */
function conditionText({ promql, fn, metric, window, hosts, when, threshold, for: span }: Rule): string {
  const value = promql ?? `${fn} of ${metric} over ${window}${hosts.length === 0 ? '' : ` on ${hosts.join(', ')}`}`;
  return `${value}${threshold === undefined ? '' : ` ${when} ${threshold}`}${span === '0s' ? '' : ` for ${span}`}`;
}

export function Rules(props: { data: AlertsData; onEdit: (rule: Rule) => void }) {
  const own = () => props.data.rules().filter(({ builtIn }) => !builtIn).length;
  return (
    <section class="card part">
      <header>
        <h2>Rules</h2>
        <span class="muted small">
          {props.data.rules().length - own()} built in, {own()} yours
        </span>
      </header>
      <div class="scroll">
        <table>
          <tbody>
            <For each={props.data.rules().toSorted((a, b) => Number(a.builtIn) - Number(b.builtIn))}>
              {(entry) => (
                <tr data-off={entry.rule.off}>
                  <td class="words" title={entry.rule.why}>
                    <button type="button" class="plain" onClick={() => props.onEdit(entry.rule)}>
                      {entry.name}
                    </button>
                    <Show when={!entry.builtIn}>
                      <p class="small muted">{conditionText(entry.rule)}</p>
                    </Show>
                    <For each={entry.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
                  </td>
                  <td class="number">
                    <button
                      type="button"
                      class="plain"
                      {...onlyAdmin()}
                      aria-label={`Switch ${entry.name} ${entry.rule.off ? 'on' : 'off'}`}
                      onClick={() =>
                        void props.data.change('PUT /api/v1/alerts/rules/{name}', {
                          params: { name: entry.name },
                          body: { ...entry.rule, off: !entry.rule.off },
                        })
                      }
                    >
                      {entry.rule.off ? 'off' : 'on'}
                    </button>
                    <Show when={!entry.builtIn}>
                      <button
                        type="button"
                        class="plain"
                        {...onlyAdmin()}
                        aria-label={`Delete ${entry.name}`}
                        onClick={() =>
                          confirm(`Delete the rule ${entry.name}?`) &&
                          void props.data.change('DELETE /api/v1/alerts/rules/{name}', { params: { name: entry.name } })
                        }
                      >
                        ×
                      </button>
                    </Show>
                  </td>
                </tr>
              )}
            </For>
          </tbody>
        </table>
      </div>
    </section>
  );
}

export function Silences(props: { data: AlertsData }) {
  const all = (names: readonly string[], everything: string) => (names.length === 0 ? everything : names.join(', '));
  const [hostsText, setHostsText] = createSignal('');
  const [span, setSpan] = createSignal('1h');
  const [warnings, setWarnings] = createSignal<readonly string[]>([]);

  async function add(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const silence = {
      hosts: hostsText()
        .split(/[\s,]+/)
        .filter(Boolean),
      for: span(),
    };
    const answer = await props.data.change('POST /api/v1/silences', { body: silence });
    setWarnings(answer?.warnings ?? []);
    if (answer !== null) setHostsText('');
  }

  return (
    <section class="card part">
      <header>
        <h2>Silences</h2>
        <span class="muted small">no notifications</span>
      </header>
      <For each={props.data.silences()} fallback={<p class="muted small">None.</p>}>
        {({ id, hosts, rules, until, why }) => (
          <p class="line">
            <span title={why}>
              {all(hosts, 'all hosts')}, {all(rules, 'everything')} until {whenText(until)}
            </span>
            <button
              type="button"
              class="plain"
              {...onlyAdmin()}
              aria-label={`End the silence of ${all(hosts, 'all hosts')}`}
              onClick={() => void props.data.change('DELETE /api/v1/silences/{id}', { params: { id } })}
            >
              ×
            </button>
          </p>
        )}
      </For>
      <form class="silence" onSubmit={(event) => void add(event)}>
        <input
          required
          placeholder="Hosts, such as db-*"
          aria-label="Hosts to silence"
          value={hostsText()}
          onInput={(event) => setHostsText(event.currentTarget.value)}
        />
        <input
          required
          title="A duration such as 30m, 2h or 7d"
          aria-label="Duration of the silence"
          value={span()}
          onInput={(event) => setSpan(event.currentTarget.value)}
        />
        <button type="submit" {...onlyAdmin()}>
          Silence
        </button>
      </form>
      <For each={warnings()}>{(warning) => <p class="small warning">{warning}</p>}</For>
    </section>
  );
}

export function Receivers(props: { data: AlertsData }) {
  const [sent, setSent] = createSignal('');
  const [name, setName] = createSignal('');
  const [url, setUrl] = createSignal('');
  const [problem, setProblem] = createSignal<string | null>(null);

  async function add(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const call = { params: { name: name() }, body: { url: url(), dashboard: location.origin } };
    if (!(await props.data.change('PUT /api/v1/alerts/receivers/{name}', call, setProblem))) return;
    setName('');
    setUrl('');
  }
  async function test(receiver: string): Promise<void> {
    setSent('');
    const call = { params: { name: receiver }, body: {} };
    if (await props.data.change('POST /api/v1/alerts/receivers/{name}/test', call, setProblem)) setSent(receiver);
  }

  return (
    <section class="card part">
      <header>
        <h2>Notifications</h2>
        <span class="muted small">{count(props.data.receivers()?.length ?? 0, 'receiver')}</span>
      </header>
      <For each={props.data.receivers() ?? []}>
        {(entry) => (
          <p class="line">
            <span title={entry.url}>
              <b>{entry.name}</b> <span class="muted">{entry.kind}</span>
              <Show
                when={activeAlerts().some(
                  ({ rule, hostId, state }) =>
                    rule === 'receiver-failing' && hostId === entry.name && state !== 'recovering',
                )}
              >
                <span class="warning"> failing</span>
              </Show>
              <For each={entry.warnings}>{(warning) => <span class="warning small words"> {warning}</span>}</For>
            </span>
            <button type="button" class="plain" {...onlyAdmin()} onClick={() => void test(entry.name)}>
              {sent() === entry.name ? 'sent' : 'Test'}
            </button>
            <button
              type="button"
              class="plain"
              {...onlyAdmin()}
              aria-label={`Delete ${entry.name}`}
              onClick={() =>
                confirm(`Delete the receiver ${entry.name}?`) &&
                void props.data.change('DELETE /api/v1/alerts/receivers/{name}', { params: { name: entry.name } })
              }
            >
              ×
            </button>
          </p>
        )}
      </For>
      <form class="receiver" onSubmit={(event) => void add(event)}>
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
          placeholder="Webhook URL, or smtp://…"
          aria-label="URL of the receiver"
          title="A webhook of Slack, Telegram, Discord, Teams, DingTalk, Feishu or WeCom; https://ntfy.sh/TOPIC; https://events.pagerduty.com/v2/enqueue?routing_key=KEY; an Alertmanager; smtp://user:password@host/?from=…&to=…; or any URL that takes JSON"
        />
        <button type="submit" {...onlyAdmin()}>
          Add
        </button>
      </form>
      <Show
        when={problem()}
        fallback={
          <p class="muted small words">
            For e-mail: smtp://USER:PASSWORD@HOST:587/?from=vedette@example.com&to=ops@example.com
          </p>
        }
      >
        <p class="notice words" role="alert">
          {problem()}
        </p>
      </Show>
    </section>
  );
}
