// The button that makes an agent forget a service that was removed on purpose.
import { createSignal, Show } from 'solid-js';
import type { ServiceId } from '../../../../src/core/host/services/coverage.ts';
import { request } from '../../parts/api.ts';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { hostName } from '../../store/host.ts';
import { may } from '../../store/session.ts';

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
            save={() => request('POST /api/v1/services/forget', { body }).then(() => [])}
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
