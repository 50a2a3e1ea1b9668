// The dialog with all fields of a check, for a service or a job.
import { For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { type Json, request } from '../../parts/api.ts';
import { Checkbox } from '../../parts/checkbox.tsx';
import { Field, FormDialog, labelsIn, labelsText, namesIn } from '../../parts/form-dialog.tsx';
import { ManualLink } from '../../parts/manual-link.tsx';
import { type Check, createCheckSaver, titleOf } from './checks-data.ts';
import { createJobForm } from './job.tsx';
import { calledAs, completeUrl, nameFor, titleFor } from '../../../../src/core/features/checks/guess.ts';

/** It has a version if the check exists. */
export type Draft = Partial<Check> & { readonly name: string };

/** @throws Error that does not quote the line, which may be a secret. */
function headersIn(text: string): Record<string, string> {
  const pairs = text.split('\n').flatMap((line, at) => {
    if (line.trim() === '') return [];
    const [, name, value = ''] = /^\s*([^:\s]+)\s*:(.*)$/.exec(line) ?? [];
    if (name === undefined) throw new Error(`Line ${at + 1} of the headers has no name. Write Name: value.`);
    return [[name, value.trim()] as const];
  });
  return Object.fromEntries(pairs);
}

const statusIn = (text: string): string[] => namesIn(text.replace(/\s*(?:-|–|to)\s*/g, '-'));

/** An empty field leaves the host to the URL. */
const NO_HOST = '-';

function relationsIn(form: { readonly host: string; readonly dependsOn: string }): Json<'NewCheck'> {
  const host = form.host.trim();
  const dependsOn = namesIn(form.dependsOn);
  return { ...(host !== '' && { host: host === NO_HOST ? '' : host }), ...(dependsOn.length > 0 && { dependsOn }) };
}

/** The texts with which the fields of the form begin. */
const textsOf = ({ from = {}, expect = {}, headers = {}, ...start }: Draft) => ({
  name: start.name,
  title: start.title ?? '',
  url: start.url ?? '',
  ca: start.ca ?? '',
  every: start.every ?? '',
  timeout: start.timeout ?? '',
  retries: String(start.retries ?? ''),
  from: labelsText(from),
  host: start.host === '' ? NO_HOST : (start.host ?? ''),
  dependsOn: start.dependsOn?.join(', ') ?? '',
  status: [expect.status ?? []].flat().join(', '),
  text: expect.text ?? '',
  absent: expect.absent ?? '',
  method: start.method ?? '',
  body: start.body ?? '',
  headers: Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}`)
    .join('\n'),
});

const LABELS = {
  url: 'The URL',
  heartbeat: 'The time between two calls',
  cron: 'The schedule',
  ca: 'The authority',
  dependsOn: '“Depends on the checks”',
  'expect.status': 'The expected status',
  'expect.text': 'The expected text',
  'expect.absent': 'The forbidden text',
};
const INSECURE_LABEL = 'Up even with an invalid certificate';

function retriesIn(text: string): { retries?: number } {
  if (text === '') return {};
  if (!/^\d+$/.test(text)) throw new Error(`Retries is “${text}”. Write a whole number, or 0 for none.`);
  return { retries: Number(text) };
}

function Lines(props: { label: string; hint: string; value: string; onInput: (value: string) => void }) {
  return (
    <label>
      <span>{props.label}</span>
      <textarea
        class="check-lines"
        rows={2}
        spellcheck={false}
        placeholder={props.hint}
        value={props.value}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}

interface Bound {
  readonly value: string;
  readonly onInput: (value: string) => void;
}

function RelationFields(props: { isJob: boolean; taken: readonly string[]; host: Bound; dependsOn: Bound }) {
  return (
    <div class="pair">
      <Field
        label="Belongs to the host"
        hint={props.isJob ? 'none' : `as in the URL; ${NO_HOST} for none`}
        {...props.host}
      />
      <Field label="Depends on the checks" hint="none" list="check-names" {...props.dependsOn} />
      <datalist id="check-names">
        <For each={props.taken}>{(name) => <option value={name} />}</For>
      </datalist>
    </div>
  );
}

const isHttp = (url: string): boolean => /^https?:/i.test(url);
const hasText = (url: string): boolean => /^(?:https?|dns):/i.test(url);
const hasTls = (url: string): boolean => /^(?:https?|tls|(?:smtp|imap|pop3)s?):/i.test(url);

/** Hidden fields are left out. The brokers keep each secret that is sent as they show it. */
function serviceIn(
  form: ReturnType<typeof textsOf> & { insecure: boolean },
  from: Check['from'] = {},
): Json<'NewCheck'> {
  const url = completeUrl(form.url);
  return {
    url,
    ...(form.every.trim() !== '' && { every: form.every.trim() }),
    ...(form.timeout.trim() !== '' && { timeout: form.timeout.trim() }),
    ...retriesIn(form.retries.trim()),
    from: form.from === labelsText(from) ? from : labelsIn(form.from),
    expect: {
      ...(isHttp(url) && { status: statusIn(form.status) }),
      ...(hasText(url) && { text: form.text, absent: form.absent }),
    },
    ...(isHttp(url) && { method: form.method, body: form.body, headers: headersIn(form.headers) }),
    ...(hasTls(url) && { ca: form.ca, insecure: form.insecure }),
  };
}

export function CheckDialog(props: {
  start: Draft;
  taken: readonly string[];
  onSaved: (name: string) => void;
  onClose: () => void;
}) {
  const { version = 0, from, ...start } = props.start;
  const isJob = (start.heartbeat ?? start.cron) !== undefined;
  // The name must stay the same for a second attempt, even if the first has taken it.
  const { taken } = props;
  const saveAs = createCheckSaver();
  const job = createJobForm(start);
  const first = textsOf(props.start);
  const [form, setForm] = createStore({ ...first, insecure: start.insecure === true });
  const bound = (name: keyof typeof first) => ({ value: form[name], onInput: (text: string) => setForm(name, text) });
  const url = () => completeUrl(form.url);
  const usualName = () => (isJob || form.url === '' ? '' : nameFor(url(), taken));
  const called = () =>
    form.name.trim() === ''
      ? { name: usualName(), title: titleFor(url(), usualName()) }
      : calledAs(form.name.trim(), taken);

  async function save(): Promise<readonly string[]> {
    const { name, title: usualTitle = '' } = called();
    const title = form.title.trim() || usualTitle;
    const body = {
      ...(isJob ? job.body() : serviceIn(form, from)),
      ...relationsIn(form),
      ...(title && { title }),
      ...(start.paused && { paused: true }),
    };
    const { warnings = [] } = await saveAs(name, { ...body, version }, (sent) =>
      request('PUT /api/v1/checks/{name}', { params: { name }, body: sent }),
    );
    props.onSaved(name);
    return warnings;
  }

  return (
    <FormDialog
      title={version > 0 ? titleOf(start) : isJob ? 'Watch a scheduled job' : 'New check'}
      action="Save check"
      save={save}
      labels={LABELS}
      onClose={props.onClose}
    >
      {!isJob && <Field label="URL" hint="https://example.com/health" required {...bound('url')} />}
      <div class="pair">
        {version === 0 && (
          <Field
            label="Name (permanent)"
            hint={isJob ? 'Nightly backup' : usualName()}
            required={isJob}
            {...bound('name')}
          />
        )}
        <Field label="Title" hint={called().title || called().name} {...bound('title')} />
      </div>
      <Show when={!isJob} fallback={<job.Fields />}>
        <div class="pair">
          <Field label="Every" hint="30s" {...bound('every')} />
          <Field label="Timeout" hint="10s" {...bound('timeout')} />
        </div>
        <Field label="Retries before a failure counts" hint="1" {...bound('retries')} />
        <Field label="Labels of the agents that run it" hint="any; or region=eu" {...bound('from')} />
        <Show when={isHttp(url())}>
          <div class="pair">
            <Field label="Method" hint={form.body === '' ? 'GET' : 'POST'} {...bound('method')} />
            <Field label="Expected status" hint="200-299" {...bound('status')} />
          </div>
        </Show>
        <Show when={hasText(url())}>
          <div class="pair">
            <Field label="Expected text" hint="any" {...bound('text')} />
            <Field label="Forbidden text" hint="none" {...bound('absent')} />
          </div>
        </Show>
        <Show when={isHttp(url())}>
          <Lines label="Headers, one in each line" hint="Authorization: Bearer TOKEN" {...bound('headers')} />
          <Lines label="Body to send" hint="none" {...bound('body')} />
        </Show>
        <Show when={hasTls(url())}>
          <Lines label="Authority to trust, as PEM" hint="those of the agent's host" {...bound('ca')} />
          <Checkbox label={INSECURE_LABEL} value={form.insecure} onInput={(isOn) => setForm('insecure', isOn)} />
        </Show>
      </Show>
      <RelationFields isJob={isJob} taken={props.taken} host={bound('host')} dependsOn={bound('dependsOn')} />
      <Show when={`${first.url}${first.headers}${first.body}`.includes('…')}>
        <p class="muted small">“…” stands for a secret, which stays as it is. To change the URL, write all of it.</p>
      </Show>
      <ManualLink page={isJob ? 'jobs' : 'reference/checks#fields'} />
    </FormDialog>
  );
}
