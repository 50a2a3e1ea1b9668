// The page "Checks": a field that adds a check, and the list of checks. `?check=NAME` opens one.
import { createComputed, createMemo, createSignal, For, on, Show } from 'solid-js';
import { combine } from '../../answers/answer.ts';
import { Answered, AnswerNote } from '../../answers/answered.tsx';
import { createChange } from '../../answers/change.ts';
import { query, setQuery } from '../../frame/address.ts';
import { request } from '../../parts/api.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { inOrder } from '../../parts/format.ts';
import { ManualLink } from '../../parts/manual-link.tsx';
import { may } from '../../store/session.ts';
import { checkPath } from '../alerts/alert-facts.ts';
import { AlertsHere } from '../alerts/alerts-here.tsx';
import { createLongList } from '../alerts/long-list.tsx';
import { CheckActions } from './check-actions.tsx';
import { CheckDetails } from './check-details.tsx';
import { CheckDialog, type Draft } from './check-dialog.tsx';
import { CheckRow, groupOf, GROUPS } from './check-row.tsx';
import { type Check, type ChecksData, createChecksData, createCheckSaver, titleOf } from './checks-data.ts';
import { StatusPages } from './status-pages/status-pages.tsx';
import './checks.css';
import { completeUrl, nameFor, titleFor } from '../../../../src/core/features/checks/guess.ts';

const SHOWN = 50;
/** With more checks, the page has a search. */
const FEW = 5;

const show = (name: string | null) => setQuery({ check: name }, 'replace');

const rankOf = (check: Check): number => GROUPS.indexOf(groupOf(check));
const worstFirst = (a: Check, b: Check): number => rankOf(a) - rankOf(b) || inOrder(titleOf(a), titleOf(b));
const searchedText = (check: Check): string =>
  [check.title, check.name, check.url || 'job', groupOf(check), check.reason, labelsText(check.from)].join(' ');

/** A check moves in the list when it is paused or changes its state, and a browser takes the focus from what moves. */
function keepFocus(order: () => unknown): void {
  createComputed(
    on(order, () => {
      const focused = document.activeElement;
      queueMicrotask(() => {
        if (focused instanceof HTMLElement && document.activeElement === document.body) focused.focus();
      });
    }),
  );
}

function AddForm(props: { data: ChecksData; onMore: (draft: Draft) => void }) {
  const [typed, setTyped] = createSignal('');
  /** The text that the last attempt was for. */
  const [tried, setTried] = createSignal<string | null>(null);
  const saveAs = createCheckSaver();
  const url = () => (typed().trim() === '' ? '' : completeUrl(typed()));
  const name = () => (url() === '' ? '' : nameFor(url(), props.data.names()));
  const title = () => titleFor(url(), name());

  const adding = createChange(
    async (_: void, { isRepeat }): Promise<void> => {
      const wasTried = isRepeat && tried() === typed();
      setTried(typed());
      const same = props.data.checks().find((check) => check.url.replace(/\/$/, '') === url().replace(/\/$/, ''));
      const params = { name: same?.name ?? name() };
      const body = { url: url(), ...(title() !== '' && { title: title() }) };
      if (same === undefined)
        await saveAs(params.name, { ...body, version: 0 }, (sent) =>
          request('PUT /api/v1/checks/{name}', { params, body: sent }),
        );
      show(params.name);
      if (same !== undefined && !wasTried)
        throw new Error(`${titleOf(same)} checks this already. To add a second check of it, press “Options”.`);
      setTyped('');
    },
    { url: 'The address' },
  );
  const problem = () => tried() === typed() && adding.problem();

  function add(event: SubmitEvent): void {
    event.preventDefault();
    void adding.run();
  }

  return (
    <form class="add-check" onSubmit={add}>
      <input
        required
        aria-label="URL to check"
        placeholder="example.com, https://…, tcp://db:5432, tls://mail:993, smtp://mail, ping://router or dns://example.com"
        inputmode="url"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={typed()}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <button type="submit" class="primary" aria-busy={adding.isUnderWay()}>
        Add check
      </button>
      <button
        type="button"
        onClick={() => {
          props.onMore({ url: url(), name: '' });
          setTyped('');
        }}
      >
        Options
      </button>
      <Show
        when={problem()}
        fallback={
          <p class="muted small">{url() === '' ? '' : `Checks ${url()} every 30 s, as “${title() || name()}”.`}</p>
        }
      >
        <p class="notice" role="alert">
          {problem()}
        </p>
      </Show>
    </form>
  );
}

const NoChecks = () => (
  <div class="card empty">
    <h2>Nothing is checked yet</h2>
    <Show when={may('admin')} fallback={<p class="muted">An admin can watch sites and scheduled jobs.</p>}>
      <p class="muted">
        Enter the address of a web site above. An alert fires when it is down, or its certificate expires soon.
      </p>
      <p class="muted">
        With “Watch a scheduled job”, an alert fires when a backup or a cron job does not finish in time.
      </p>
    </Show>
  </div>
);

export function Checks() {
  const data = createChecksData();
  const [draft, setDraft] = createSignal<Draft | null>(null);
  const checks = createMemo(() => data.checks().toSorted(worstFirst));
  const list = createLongList(checks, searchedText, SHOWN);
  keepFocus(checks);
  // Only for the check of the link that opened the page. Otherwise a click on a row would move the list.
  const linkedPath = checkPath(query('check') ?? '');
  const opened = createMemo(() => checks().find(({ name }) => name === query('check')));
  // A check that was just added, or that a link names, comes first if the list would not show it.
  const shown = createMemo(() => {
    const [first, some] = [opened(), list.shown()];
    return first === undefined || some.includes(first) || list.search() !== '' ? some : [first, ...some];
  });
  const counted = () =>
    GROUPS.flatMap((group) => {
      const total = checks().filter((check) => groupOf(check) === group).length;
      return total === 0 ? [] : [`${total} ${group}`];
    }).join(', ');

  return (
    <>
      <div class="head">
        <h1>Checks</h1>
        <span class="muted">{data.list().state === 'fresh' && counted()}</span>
        <div class="controls">
          <ManualLink page="checks" />
          <Show when={checks().length > FEW || list.search() !== ''}>
            <list.Search label="Find a check" />
          </Show>
          <Show when={may('admin')}>
            <button type="button" onClick={() => setDraft({ name: '', heartbeat: '25h' })}>
              Watch a scheduled job
            </button>
          </Show>
        </div>
      </div>
      <AlertsHere path={linkedPath} />
      <Show when={may('admin')}>
        <AddForm data={data} onMore={setDraft} />
      </Show>
      <Show when={data.list().state === 'fresh' && checks().length > 0}>
        <AnswerNote answer={combine({ day: data.day(), month: data.month() })} what="the availability" />
      </Show>
      <Answered answer={data.list()} what="the checks" isNone={() => checks().length === 0} none={<NoChecks />}>
        {() => (
          <div class="card check-list">
            <div class="check-row muted small wide-only" aria-hidden="true">
              <span>Check</span>
              <span class="number">Response</span>
              <span class="number">Certificate</span>
              <span>Last 24 hours</span>
              <span>Last 30 days</span>
            </div>
            <For each={shown()} fallback={<p class="empty muted">No check matches.</p>}>
              {(check) => (
                <section data-check={check.name} data-state={check.state}>
                  <CheckRow
                    check={check}
                    day={data.day()}
                    month={data.month()}
                    isOpen={opened() === check}
                    onToggle={() => show(opened() === check ? null : check.name)}
                  />
                  <Show when={opened() === check}>
                    <CheckDetails check={check}>
                      <CheckActions
                        check={check}
                        data={data}
                        // A copy, because the page keeps reloading the check.
                        onEdit={() => setDraft({ ...check })}
                        onDeleted={() => show(null)}
                      />
                    </CheckDetails>
                  </Show>
                </section>
              )}
            </For>
            <list.More />
          </div>
        )}
      </Answered>
      <StatusPages data={data} />
      <Show when={draft()} keyed>
        {(start) => <CheckDialog start={start} taken={data.names()} onSaved={show} onClose={() => setDraft(null)} />}
      </Show>
    </>
  );
}
