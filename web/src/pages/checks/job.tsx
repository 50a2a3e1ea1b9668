// The parts of the page that are about a job: the command that it must run, and its fields in the dialog.
import { INSTALLED_AUTHORITY, JOB_CURL } from '../../../../src/core/features/checks/job-command.ts';
import { Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { ChangeButton } from '../../answers/change-button.tsx';
import { dashboardUrl } from '../../frame/address.ts';
import { type Json, request } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { Field } from '../../parts/form-dialog.tsx';
import { dayAndTime } from '../../parts/format.ts';
import { isOwnAuthority, ownToken } from '../../store/session.ts';
import { type Check, titleOf } from './checks-data.ts';

export const jobText = ({ dueMs, pingUrl }: Check): string =>
  (dueMs === undefined ? '' : `A call is due by ${dayAndTime(dueMs)}. `) +
  (pingUrl === undefined
    ? 'Let the job run this command each time that it has succeeded.'
    : 'Run this command right after the job. It reports the exit code.');

const curl = (): string => (isOwnAuthority() ? `${JOB_CURL} --cacert ${INSTALLED_AUTHORITY}` : JOB_CURL);
const authorityNote = (): string => (isOwnAuthority() ? ' A host without an agent needs a copy of ca.crt.' : '');

function TokenCommand(props: { name: string }) {
  const login = () => (ownToken() === null ? '' : ' -H "Authorization: Bearer $VEDETTE_TOKEN"');
  return (
    <div>
      <CopyCommand text={`${curl()} -X POST${login()} ${dashboardUrl}/api/v1/checks/${props.name}/ping`} />
      <Show when={ownToken() !== null}>
        <p class="muted small">
          A token of the role <b>agent</b> is enough.{authorityNote()}
        </p>
      </Show>
    </div>
  );
}

export function JobCommand(props: { check: Check }) {
  // Behind a proxy, the browser knows the address better than the server does.
  const url = () => `${dashboardUrl}/ping/${props.check.name}/${props.check.pingUrl?.split('/').at(-1)}`;
  return (
    <Show when={props.check.pingUrl} fallback={<TokenCommand name={props.check.name} />}>
      <CopyCommand text={`${curl()} -o /dev/null ${url()}/$?`} />
      <div class="check-settings">
        <p class="muted small">The URL is a secret: whoever has it can report for this job.{authorityNote()}</p>
        <ChangeButton
          confirm={() => confirm(`Replace the URL of ${titleOf(props.check)}? The old one stops working.`)}
          send={() => request('POST /api/v1/checks/{name}/ping-url', { params: { name: props.check.name } })}
        >
          Replace URL
        </ChangeButton>
      </div>
    </Show>
  );
}

export function createJobForm({ heartbeat = '25h', cron = '', zone = '', grace = '' }: Partial<Check>) {
  const [form, setForm] = createStore({ heartbeat, cron, zone, grace });
  const bound = (name: keyof typeof form) => ({ value: form[name], onInput: (text: string) => setForm(name, text) });
  const hasCron = () => form.cron.trim() !== '';
  const body = (): Json<'NewCheck'> =>
    hasCron()
      ? { cron: form.cron, zone: form.zone.trim() || 'UTC', grace: form.grace.trim() || '1h' }
      : { heartbeat: form.heartbeat.trim() };
  const Fields = () => (
    <>
      <Field label="Schedule, as in its crontab" hint="none; or 0 3 * * *" {...bound('cron')} />
      <Show
        when={hasCron()}
        fallback={<Field label="Longest time between two calls" hint="25h" required {...bound('heartbeat')} />}
      >
        <div class="pair">
          <Field label="Time zone of its host" hint="UTC" {...bound('zone')} />
          <Field label="Grace time after each start" hint="1h" {...bound('grace')} />
        </div>
      </Show>
      <p class="muted small">
        The job calls a URL when it has finished. An alert fires if it has failed, or if the call is late. So leave time
        for its longest run.
      </p>
    </>
  );
  return { body, Fields };
}
