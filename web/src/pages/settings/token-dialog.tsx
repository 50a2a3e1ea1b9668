// Creates a token, or a link that logs a colleague in.
import { createSignal, Show } from 'solid-js';
import { dashboardUrl } from '../../frame/address.ts';
import { request } from '../../parts/api.ts';
import { Field, FormDialog, labelsIn, namesIn } from '../../parts/form-dialog.tsx';
import { whenText } from '../../parts/format.ts';
import { Select } from '../../parts/select.tsx';
import { createTokenMaker } from './lost-tokens.ts';

export const TITLES = { login: 'Add a colleague', token: 'New token' } as const;
export type Kind = keyof typeof TITLES;

export interface Created {
  readonly id: string;
  readonly secret: string;
  readonly advice: string;
}

const PERSON_ROLES = { viewer: 'reads', operator: 'also handles alerts and dashboards', admin: 'does everything' };
const ROLES = { ...PERSON_ROLES, agent: 'reports metrics', dashboard: 'for one with a public certificate' };

export function TokenDialog(props: { kind: Kind; onCreated: (created: Created) => void; onClose: () => void }) {
  const isLink = props.kind === 'login';
  const [name, setName] = createSignal('');
  const [role, setRole] = createSignal<keyof typeof ROLES>(isLink ? 'operator' : 'viewer');
  const [expires, setExpires] = createSignal(isLink ? '30d' : '');
  const [hosts, setHosts] = createSignal('');
  const [labels, setLabels] = createSignal('');
  const [runsChecks, setRunsChecks] = createSignal(false);
  const makeToken = createTokenMaker();

  async function create(): Promise<Created> {
    const common = { name: name().trim(), ...(expires().trim() !== '' && { expires: expires() }) };
    if (isLink) {
      const body = { ...common, role: role() as keyof typeof PERSON_ROLES };
      const { id, path, expiresMs } = await request('POST /api/v1/logins/links', { body });
      const advice = `Send this link to ${common.name}. It works once, until ${whenText(expiresMs)}.`;
      return { id, secret: dashboardUrl + path, advice };
    }
    const bounds = {
      hosts: namesIn(hosts()),
      runsChecks: runsChecks(),
      labels: runsChecks() ? labelsIn(labels()) : {},
    };
    const body = { ...common, role: role(), ...(role() === 'agent' && bounds) };
    const { id, token } = await request('POST /api/v1/tokens', { body });
    return { id, secret: token, advice: 'Copy the token now. It cannot be shown again.' };
  }

  async function save(): Promise<string[]> {
    props.onCreated(await makeToken({ name: name().trim(), role: role() }, create));
    return [];
  }

  return (
    <FormDialog
      title={TITLES[props.kind]}
      action={isLink ? 'Create link' : 'Create token'}
      save={save}
      labels={{ expires: 'The duration' }}
      onClose={props.onClose}
    >
      <Field label="Name" required hint="shown in the audit log" value={name()} onInput={setName} />
      <label>
        <span>Role</span>
        <Select
          options={Object.entries(isLink ? PERSON_ROLES : ROLES).map(([value, does]) => [value, `${value}: ${does}`])}
          chosen={role()}
          onChoose={(value) => setRole(value as keyof typeof ROLES)}
        />
      </label>
      <Show when={role() === 'agent'}>
        <Field label="Hosts" hint="all; or web-*, db-1" value={hosts()} onInput={setHosts} />
        <label>
          <span>Checks</span>
          <Select
            options={[
              ['no', 'runs none'],
              ['yes', 'runs them, and gets their secrets'],
            ]}
            chosen={runsChecks() ? 'yes' : 'no'}
            onChoose={(value) => setRunsChecks(value === 'yes')}
          />
        </label>
        <Show when={runsChecks()}>
          <Field label="Labels" hint="none; or region=eu" value={labels()} onInput={setLabels} />
        </Show>
      </Show>
      <Field
        label={isLink ? 'Login lasts' : 'Expires in'}
        required={isLink}
        hint={isLink ? '12h or 30d' : 'never; or 12h, 30d'}
        value={expires()}
        onInput={setExpires}
      />
    </FormDialog>
  );
}
