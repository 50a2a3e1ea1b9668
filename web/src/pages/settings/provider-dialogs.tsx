// The dialogs that edit the two ways of single sign-on.
import { createSignal, For } from 'solid-js';
import { parseRole, PERSON_ROLES, type Roles, rolesIn } from '../../../../src/core/features/sign-on/roles.ts';
import { createSaver } from '../../answers/save-document.ts';
import { type Json, request } from '../../parts/api.ts';
import { Field, FormDialog, namesIn } from '../../parts/form-dialog.tsx';

const ROLES_LABEL = 'Roles: on each line a group, and viewer, operator or admin';
const LABELS = {
  clientId: 'The client ID',
  clientSecret: 'The client secret',
  groupsClaim: 'The groups claim',
  expires: '“A login lasts”',
  ca: 'The certificate',
};
const linesOf = (roles: Roles = {}): string =>
  Object.entries(roles)
    .map((pair) => pair.join(' = '))
    .join('\n');
const rolesOf = (lines: string): Roles => rolesIn(lines.split('\n').filter((line) => line.trim() !== ''));

function Lines(props: { label: string; hint: string; value: string; onInput: (value: string) => void }) {
  return (
    <label class="sign-on-lines">
      <span>{props.label}</span>
      <textarea
        rows={4}
        spellcheck={false}
        placeholder={props.hint}
        value={props.value}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}

export function ProviderDialog(props: { before: Json<'Provider'> | null; onClose: () => void }) {
  const { before } = props;
  const [form, setForm] = createSignal({
    ...{ issuer: '', clientId: '', groupsClaim: '', expires: '', ca: '', proxy: '', version: 0, ...before },
    ...{ clientSecret: '', roles: linesOf(before?.roles), scopes: before?.scopes?.join(' ') ?? '' },
  });
  const bind = (field: Exclude<keyof Json<'NewProvider'>, 'version' | 'clientAuth'>) => ({
    value: form()[field],
    onInput: (value: string) => setForm({ ...form(), [field]: value }),
  });

  const saveAs = createSaver('a setting for the', () => request('GET /api/v1/login/provider'));

  function save() {
    const { clientSecret, roles, scopes } = form();
    const parsed = {
      clientSecret: clientSecret || (before?.clientSecret ?? ''),
      roles: rolesOf(roles),
      scopes: namesIn(scopes),
    };
    return saveAs('provider', { ...form(), ...parsed }, (body) => request('PUT /api/v1/login/provider', { body }));
  }

  return (
    <FormDialog title="Provider of OpenID Connect" action="Save" save={save} labels={LABELS} onClose={props.onClose}>
      <Field label="Issuer" hint="https://id.example.com/realms/main" required {...bind('issuer')} />
      <div class="pair">
        <Field label="Client ID" required {...bind('clientId')} />
        <Field
          label="Client secret"
          type="password"
          hint={before?.clientSecret ? 'unchanged' : ''}
          {...bind('clientSecret')}
        />
      </div>
      <Lines label={ROLES_LABEL} hint={'ops = operator\nemail:anna@example.com = admin'} {...bind('roles')} />
      <h3>Optional</h3>
      <div class="pair">
        <Field label="Groups claim" hint="groups" {...bind('groupsClaim')} />
        <Field label="A login lasts" hint="7d" {...bind('expires')} />
      </div>
      <div class="pair">
        <Field label="Scopes" hint="profile email groups" {...bind('scopes')} />
        <Field label="Outgoing proxy" hint="http://proxy:3128" {...bind('proxy')} />
      </div>
      <Lines label="Certificate to trust" hint="-----BEGIN CERTIFICATE-----" {...bind('ca')} />
    </FormDialog>
  );
}

export function ProxyDialog(props: { before: Json<'ProxyLogin'> | null; onClose: () => void }) {
  const { before } = props;
  const [roles, setRoles] = createSignal(linesOf(before?.roles));
  const [maxRole, setMaxRole] = createSignal(before?.maxRole ?? 'operator');
  const saveAs = createSaver('a setting for the', () => request('GET /api/v1/login/proxy'));
  const save = () =>
    saveAs('login by a proxy', { roles: rolesOf(roles()), maxRole: maxRole(), version: before?.version ?? 0 }, (body) =>
      request('PUT /api/v1/login/proxy', { body }),
    );

  return (
    <FormDialog title="Login by a proxy" action="Save" save={save} onClose={props.onClose}>
      <Lines
        label={ROLES_LABEL}
        hint={'ops = operator\nuser:anna = operator\n* = viewer'}
        value={roles()}
        onInput={setRoles}
      />
      <label>
        <span>Highest role. A stolen key of a dashboard gives it, too</span>
        <select onChange={(event) => setMaxRole(parseRole(event.currentTarget.value, 'maxRole'))}>
          <For each={PERSON_ROLES}>{(role) => <option selected={role === maxRole()}>{role}</option>}</For>
        </select>
      </label>
    </FormDialog>
  );
}
