// The button that makes an agent forget a service that was removed on purpose.
import { createSignal, Show } from 'solid-js';
import type { ServiceId } from '../../../../src/core/host/services/coverage.ts';
import type { Attempt } from '../../answers/change.ts';
import { ApiError, request } from '../../parts/api.ts';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { hostName } from '../../store/host.ts';
import { may } from '../../store/session.ts';

async function forget(body: ServiceId, { isRepeat }: Attempt): Promise<[]> {
  await request('POST /api/v1/services/forget', { body }).catch((error: unknown) => {
    // The service is no longer listed if the earlier attempt has worked.
    if (!(isRepeat && error instanceof ApiError && error.field === 'name')) throw error;
  });
  return [];
}

export function ForgetService(props: ServiceId) {
  const [chosen, setChosen] = createSignal<ServiceId | null>(null);
  return (
    <Show when={may('operator')}>
      <button type="button" onClick={() => setChosen({ host: props.host, name: props.name, port: props.port })}>
        Forget {props.name}…
      </button>
      <Show when={chosen()} keyed>
        {(body) => (
          <FormDialog
            title={`Forget ${body.name} ${body.port || ''} on ${hostName(body.host)}?`}
            action="Forget"
            save={(attempt) => forget(body, attempt)}
            onClose={() => setChosen(null)}
          >
            <p>
              Do this if it was removed on purpose. Its alert ends within a minute. If it comes back, it is watched
              again.
            </p>
          </FormDialog>
        )}
      </Show>
    </Show>
  );
}
