// The buttons of an opened check.
import { Show } from 'solid-js';
import { combine, mapAnswer } from '../../answers/answer.ts';
import { ChangeButton } from '../../answers/change-button.tsx';
import { confirmDeletion, unlessGone } from '../../answers/change.ts';
import { type Json, request } from '../../parts/api.ts';
import { may } from '../../store/session.ts';
import { sentenceAbout } from '../alerts/dependents.ts';
import { type Check, type ChecksData, titleOf } from './checks-data.ts';

function dependentsOf({ name, url }: Check, checks: readonly Check[], pages: readonly Json<'StatusPage'>[]): string[] {
  const showing = pages.filter((page) => Object.values(page.checks).includes(name));
  const depending = checks.filter(({ dependsOn }) => dependsOn?.includes(name));
  return [
    ...sentenceAbout(
      showing.map((page) => `/status/${page.name}`),
      (list) => `It is taken off the public status page ${list}.`,
    ),
    ...sentenceAbout(
      depending.map(titleOf),
      (list) => `These checks depend on it: ${list}. They lose that dependency.`,
    ),
    `${url === '' ? 'The URL that the job calls stops working. ' : ''}A new check of this name begins without its history.`,
  ];
}

export function CheckActions(props: { check: Check; data: ChecksData; onEdit: () => void; onDeleted: () => void }) {
  const params = () => ({ name: props.check.name });
  const pause = () =>
    request(`POST /api/v1/checks/{name}/${props.check.paused ? 'resume' : 'pause'}`, { params: params() });
  const remove = () => request('DELETE /api/v1/checks/{name}', { params: params() }).catch(unlessGone);
  function confirmRemoval(): boolean {
    const lists = combine({ list: props.data.list(), pages: props.data.pages() });
    const dependents = mapAnswer(lists, ({ list, pages }) =>
      dependentsOf(props.check, list.checks, pages['status-pages']),
    );
    return confirmDeletion(`Delete the check ${titleOf(props.check)}?`, dependents);
  }
  return (
    <>
      <Show when={may('operator')}>
        <ChangeButton send={pause}>{props.check.paused ? 'Resume' : 'Pause'}</ChangeButton>
      </Show>
      <Show when={may('admin')}>
        <button type="button" onClick={() => props.onEdit()}>
          Edit
        </button>
        <ChangeButton confirm={confirmRemoval} send={remove} onDone={props.onDeleted}>
          Delete
        </ChangeButton>
      </Show>
    </>
  );
}
