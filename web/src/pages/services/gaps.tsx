// What agents have found and do not watch, with one entry for each step that mends it. Reasons and steps are the agents' texts.
import { createMemo, createSignal, Index, Show } from 'solid-js';
import {
  type Covered,
  type Gap,
  gapsOf,
  namesOfServices,
  WATCH_WORDS,
} from '../../../../src/core/host/services/coverage.ts';
import { createChange } from '../../answers/change.ts';
import { link } from '../../frame/address.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { count } from '../../parts/format.ts';
import { Problem } from '../../parts/problem.tsx';
import { may } from '../../store/session.ts';
import { SERVICES_PATH } from '../overview/watched.ts';
import type { CoverageData } from './coverage-data.ts';
import './services.css';

function Entry(props: {
  gap: Gap;
  action: 'Dismiss…' | 'Undo';
  act: (services: readonly Covered[]) => void;
  isBusy: boolean;
}) {
  const names = createMemo(() => namesOfServices(props.gap.services));
  const act = () => props.act(props.gap.services);
  return (
    <div class="gap">
      <p>
        <b>{names()}</b> <span class="muted">{props.gap.reason}</span>
      </p>
      <Show when={may('operator')}>
        <button type="button" aria-label={`${props.action} ${names()}`} aria-busy={props.isBusy} onClick={act}>
          {props.action}
        </button>
      </Show>
      <Show when={props.gap.remedy}>{(remedy) => <CopyCommand text={remedy()} />}</Show>
    </div>
  );
}

/** @param props.most the entries of each part. @param props.isBrief true on the first page, which leaves out what is dismissed. */
export function Gaps(props: { data: CoverageData; services: readonly Covered[]; most: number; isBrief?: boolean }) {
  // The dialog keeps the services of the click, so that it dismisses none that is found meanwhile.
  const [chosen, setChosen] = createSignal<readonly Covered[] | null>(null);
  const open = createMemo(() => gapsOf(props.services));
  const dismissed = createMemo(() => (props.isBrief ? [] : gapsOf(props.services, true)));
  const undo = createChange((services: readonly Covered[]) => props.data.dismiss(services, false));

  const Part = (part: { title: string; gaps: readonly Gap[]; isOpen?: boolean; isDismissed?: boolean }) => (
    <Show when={part.gaps.length > 0 && !props.data.isLoading()}>
      <details class="card gaps" open={part.isOpen}>
        <summary>
          {part.title} <span class="muted">· {count(part.gaps.flatMap((gap) => gap.services).length, 'service')}</span>
        </summary>
        <Index each={part.gaps.slice(0, props.most)}>
          {(gap) => (
            <Entry
              gap={gap()}
              action={part.isDismissed ? 'Undo' : 'Dismiss…'}
              act={part.isDismissed ? undo.run : setChosen}
              isBusy={undo.isUnderWay()}
            />
          )}
        </Index>
        <Show when={part.gaps.length > props.most}>
          <p class="gap muted">
            {props.most} of {part.gaps.length} steps are shown.
            {props.isBrief ? <a href={link(SERVICES_PATH)}>All services</a> : ' Search for the others.'}
          </p>
        </Show>
      </details>
    </Show>
  );
  return (
    <>
      <Part title={WATCH_WORDS.none} gaps={open().filter(({ watch }) => watch === 'none')} isOpen />
      <Part
        title={WATCH_WORDS.outages}
        gaps={open().filter(({ watch }) => watch === 'outages')}
        isOpen={!props.isBrief}
      />
      <Part title="Dismissed" gaps={dismissed()} isDismissed />
      <Problem text={undo.problem()} />
      <Show when={chosen()} keyed>
        {(services) => (
          <FormDialog
            title={`Dismiss ${namesOfServices(services)}?`}
            action="Dismiss"
            save={() => props.data.dismiss(services, true).then(() => [])}
            onClose={() => setChosen(null)}
          >
            <p>
              This hides the entry for everybody, and changes no alert. The view Services of the page Targets can undo
              that. To dismiss only some services, search for them there.
            </p>
          </FormDialog>
        )}
      </Show>
    </>
  );
}
