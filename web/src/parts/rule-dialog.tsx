// The dialog "Tell me when …": a sentence with blanks to fill in, which becomes an alert rule. It shows how often the rule would have fired
// lately.
import { createEffect, createMemo, createSignal, For, lazy, onCleanup, onMount, Show, untrack } from 'solid-js';
import { Portal } from 'solid-js/web';
import { testedText } from '../../../src/core/alerts/rules/tested-text.ts';
import { type Answer, freshValue } from '../answers/answer.ts';
import { noteOf } from '../answers/answered.tsx';
import { createChange } from '../answers/change.ts';
import { createRouteAnswer } from '../answers/read.ts';
import { Guarded } from '../frame/recovery.tsx';
import type { Rule } from '../store/alerts.ts';
import { mainMetrics, type Metric, metricOf } from '../store/metrics.ts';
import { type Json, ApiError, request } from './api.ts';
import { longDuration, spanText } from './format.ts';
import { Problem } from './problem.tsx';
import { type Delivery, DeliveryFields } from './rule-dialog-delivery.tsx';
import { fixMacros } from './rule-macros.ts';
import { ruleName } from './rule-name.ts';
import { Select } from './select.tsx';
import './rule-dialog.css';

export interface RuleDraft {
  /** An id of `mainMetrics` (store/metrics.ts), or a selector. */
  readonly metric?: string;
  /** The function for this metric, if it is not the usual one: `rate` for a counter. */
  readonly fn?: string;
  readonly hostId?: string;
  /** A query instead of a metric. */
  readonly promql?: string;
  /** True if that query has a condition of its own, and so needs no threshold. */
  readonly isFilter?: boolean;
  /** The range of its chart, for `$__range`. */
  readonly rangeSeconds?: number;
  /** The rule to edit; missing for a new rule. */
  readonly rule?: Rule;
  /** The version of that rule. If somebody has changed the rule meanwhile, it is not saved. */
  readonly version?: number;
}

const RuleChart = lazy(async () => ({ default: (await import('./rule-dialog-chart.tsx')).RuleChart }));

type Tested = Json<'RuleTest'>;

/** `there`: a PromQL query without a threshold. Whatever it returns causes an alert. */
type Condition = 'above' | 'below' | 'there';

const SPANS = ['0s', '30s', '1m', '2m', '5m', '10m', '30m'];
const SPAN_WORDS: Readonly<Record<string, string>> = { '0s': 'a moment' };
const TEST_AFTER_MS = 500;
const TEST_PATIENCE_MS = 30_000;
const NAMED_HOSTS = 5;

/** Facts, such as `vedette.host.offline`, are values that the brokers know themselves. They keep no history of them. */
const isFact = (selector: string) => selector.startsWith('vedette.');
const isShare = ({ selector }: Metric) => selector.includes('.utilization');

function summaryOf(tested: Tested, { promql, together }: Json<'NewRule'>): string {
  const names = [...new Set(tested.fired.map(({ hostId }) => hostId))];
  const more = names.length > NAMED_HOSTS ? ` and ${names.length - NAMED_HOSTS} more` : '';
  const subjects = names.length === 0 ? '' : `, for ${names.slice(0, NAMED_HOSTS).join(', ')}${more}`;
  return `${testedText(tested, { promql, together, period: 'day', durationText: longDuration })}${subjects}.`;
}

/** Tests a rule on the last day's data, once it has not changed for a moment. */
function createRuleTest(rule: () => Json<'NewRule'> | null): () => Answer<Tested> {
  const [call, setCall] = createSignal<{ body: Json<'NewRule'> & { since: string } } | null>(null);
  createEffect(() => {
    const given = rule();
    setCall(null);
    if (given === null || given.promql === '' || isFact(given.metric ?? '')) return;
    const timer = setTimeout(() => setCall({ body: { ...given, since: '1d' } }), TEST_AFTER_MS);
    onCleanup(() => clearTimeout(timer));
  });
  // The summary of a test says by itself what it lacks.
  return createRouteAnswer('POST /api/v1/alerts/test', { call, patienceMs: TEST_PATIENCE_MS, doubt: () => undefined });
}

export function RuleDialog(props: { start: RuleDraft; onClose: () => void }) {
  let dialog!: HTMLDialogElement;
  // A copy, because the page keeps reloading the rule.
  const before = props.start.rule && { ...props.start.rule };
  const mainMetric = before === undefined ? undefined : mainMetrics.find((metric) => metric.selector === before.metric);
  /** Null if the rule watches a metric. */
  const [promql, setPromql] = createSignal(before?.promql ?? props.start.promql ?? null);
  const metricBefore = before?.promql === undefined ? before?.metric : undefined;
  const named = mainMetric ?? metricOf(metricBefore ?? props.start.metric ?? 'cpu');
  const first = { ...named, fn: before?.fn ?? props.start.fn ?? named.fn };
  const choices = mainMetrics.some(({ id }) => id === first.id)
    ? mainMetrics.map((each) => (each.id === first.id ? first : each))
    : [...mainMetrics, first];
  const [metric, setMetric] = createSignal(first);
  const isPercent = () => promql() === null && isShare(metric());
  const scale = () => (isPercent() ? 100 : 1);
  const shown = (value: number | undefined) =>
    value === undefined ? undefined : Number((value * scale()).toPrecision(15));
  const unscaled = (value: number) => Number((value / scale()).toPrecision(15));
  const [host, setHost] = createSignal(before?.hosts.join(', ') ?? props.start.hostId ?? '');
  const [condition, setCondition] = createSignal<Condition>(
    (before === undefined ? props.start.isFilter : before.threshold === undefined)
      ? 'there'
      : (before?.when ?? 'above'),
  );
  /** Only a query can do without a threshold. */
  const when = (): Condition => (promql() === null && condition() === 'there' ? 'above' : condition());
  /** NaN while the field is empty. */
  const [threshold, setThreshold] = createSignal(shown(before?.threshold) ?? (isPercent() ? 90 : 1));
  const [chosenRecover, setRecover] = createSignal<number | null>(null);
  /** The value at which the alert stops. Until the user sets it, it follows the threshold, with the brokers' default margin of 10 %. */
  const recover = () => {
    const own = chosenRecover();
    if (own !== null) return own;
    if (before !== undefined && threshold() === shown(before.threshold) && when() === before.when)
      return shown(before.recover) ?? threshold();
    const back = Math.abs(threshold()) * 0.1 * (when() === 'below' ? 1 : -1);
    return Number((threshold() + back).toPrecision(6));
  };
  const [span, setSpan] = createSignal(before?.for ?? '2m');
  const { severity = 'warning', message = '', to = [] } = before ?? {};
  const [delivery, setDelivery] = createSignal<Delivery>({ severity, message, to });
  const macros = createMemo(() => fixMacros(promql() ?? '', props.start.rangeSeconds));
  onMount(() => dialog.showModal());

  const conditions = (): Condition[] => (promql() === null ? ['above', 'below'] : ['above', 'below', 'there']);
  const hosts = () =>
    host()
      .split(',')
      .map((name) => name.trim())
      .filter(Boolean);
  const watched = () =>
    promql() === null
      ? {
          metric: metric().selector,
          fn: metric().fn,
          hosts: hosts(),
          promql: undefined,
        }
      : { promql: macros().promql, metric: undefined, hosts: undefined };
  const limits = () =>
    when() === 'there'
      ? { when: undefined, threshold: undefined, recover: undefined }
      : { when: when(), threshold: unscaled(threshold()), recover: unscaled(recover()) };
  // JSON leaves out the fields that are undefined.
  const rule = createMemo(() => ({ ...before, ...watched(), ...limits(), for: span() }) as Json<'NewRule'>);
  const inputError = () => {
    if (macros().problem !== '') return macros().problem;
    if (when() === 'there') return null;
    if (Number.isNaN(threshold())) return 'Enter a threshold.';
    if (Number.isNaN(recover())) return 'Enter the value at which the alert stops.';
    return isPercent() && threshold() > 100 ? `${metric().label} is never above 100 %.` : null;
  };
  const [typedName, setTypedName] = createSignal('');
  const name = () => {
    if (before !== undefined) return before.name;
    if (promql() !== null) return typedName();
    return ruleName([metric().id, hosts().join('-') || 'any', when(), String(threshold())]);
  };

  const test = createRuleTest(() => (inputError() === null ? rule() : null));
  const tested = () => freshValue(test()) ?? null;

  const testSummary = () => {
    const answer = tested();
    if (promql() === null && isFact(metric().selector)) return 'The brokers keep no history of this to try it with.';
    return answer === null || inputError() !== null ? '' : summaryOf(answer, rule());
  };

  const saving = createChange(async (_: void, { isRepeat }) => {
    // With version 0, a new rule never replaces another one that has the same name.
    const version = before === undefined ? 0 : props.start.version;
    const body = { ...rule(), ...delivery(), ...(version !== undefined && { version }) };
    await request('PUT /api/v1/alerts/rules/{name}', { params: { name: name() }, body }).catch((error: unknown) => {
      const isTaken = before === undefined && !isRepeat && error instanceof ApiError && error.code === 'ABORTED';
      throw isTaken ? new Error(`There is already a rule ${name()}. You can edit it on the Alerts page.`) : error;
    });
  });
  async function save(event: Event): Promise<void> {
    event.preventDefault();
    if (inputError() === null && (await saving.run())) dialog.close();
  }

  /** A field that keeps what is typed, such as `0.`, which is not a number yet. It shows changes of `value` only while `follows` is true. */
  const number = (label: string, value: () => number, change: (value: number) => void, follows = () => false) => (
    <span>
      <input
        ref={(input) =>
          createEffect(() => {
            if (follows()) input.value = String(value());
          })
        }
        type="number"
        step="any"
        aria-label={label}
        value={untrack(value)}
        onInput={(event) => change(event.currentTarget.valueAsNumber)}
      />
      {isPercent() ? ' %' : promql() === null && metric().fn === 'rate' ? ' /s' : ''}
    </span>
  );

  return (
    <Portal>
      <dialog class="rule" ref={dialog} onClose={() => props.onClose()}>
        <h2>{before === undefined ? 'Alert me' : before.name}</h2>
        <Show when={before?.why}>
          <p class="muted small">{before?.why}</p>
        </Show>
        <form method="dialog" onSubmit={(event) => void save(event)}>
          <p class="sentence">
            Tell me when{' '}
            <Show
              when={promql() === null}
              fallback={
                <textarea
                  required
                  rows="3"
                  aria-label="PromQL"
                  placeholder="sum by (instance) (rate(system_network_io_bytes_total[5m]))"
                  spellcheck={false}
                  value={promql() ?? ''}
                  onInput={(event) => setPromql(event.currentTarget.value)}
                />
              }
            >
              <Select
                label="Metric"
                options={choices.map(({ id, label }) => [id, label])}
                chosen={metric().id}
                onChoose={(chosen) => setMetric(choices.find(({ id }) => id === chosen) ?? first)}
              />{' '}
              of{' '}
              <input
                type="text"
                aria-label="Hosts"
                placeholder="any host"
                title="A name, several with commas, or web-*; nothing for any host"
                value={host()}
                onInput={(event) => setHost(event.currentTarget.value)}
              />
            </Show>{' '}
            is{' '}
            <Select
              label="Direction"
              options={conditions().map((word) => [word, word])}
              chosen={when()}
              onChoose={setCondition}
            />{' '}
            <Show when={when() !== 'there'}>{number('Threshold', threshold, setThreshold)}</Show> for{' '}
            <select aria-label="For" onChange={(event) => setSpan(event.currentTarget.value)}>
              <For each={[...new Set([...SPANS, span()])]}>
                {(each) => (
                  <option value={each} selected={span() === each}>
                    {SPAN_WORDS[each] ?? spanText(each)}
                  </option>
                )}
              </For>
            </select>
            <Show when={when() !== 'there'} fallback=".">
              , and stop when it is {when() === 'above' ? 'below' : 'above'}{' '}
              {number('Recovery', recover, setRecover, () => chosenRecover() === null)}.
            </Show>
          </p>
          <Show when={macros().note}>{(note) => <p class="muted small">{note()}</p>}</Show>
          <Show when={promql() !== null && before === undefined}>
            <p class="sentence">
              Call it{' '}
              <input
                type="text"
                required
                pattern="[A-Za-z0-9][A-Za-z0-9._\-]*"
                maxLength={64}
                title="Letters, digits, dots and dashes"
                aria-label="Name of the rule"
                placeholder="busy-network"
                value={typedName()}
                onInput={(event) => setTypedName(event.currentTarget.value)}
              />
            </p>
          </Show>
          <DeliveryFields
            value={delivery()}
            hasSeverity={before?.prometheus?.labels?.['severity'] === undefined}
            onChange={(changes) => setDelivery({ ...delivery(), ...changes })}
          />
          <Show when={before?.prometheus?.file}>
            {(file) => (
              <p class="muted small">It comes from {file()}. Applying that file again replaces your changes.</p>
            )}
          </Show>
          <Show when={promql() !== null || !isFact(metric().selector)}>
            <Guarded>
              <RuleChart rule={rule()} />
            </Guarded>
          </Show>
          <p class="muted small guess">{testSummary()}</p>
          <For each={tested()?.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
          <Problem text={inputError() ?? saving.problem() ?? noteOf(test(), 'the test of the rule')} />
          <div class="choices-row">
            <button type="button" class="plain" onClick={() => setPromql(promql() === null ? '' : null)}>
              {promql() === null ? 'Write PromQL' : 'Choose a metric'}
            </button>
            <button type="button" onClick={() => dialog.close()}>
              Cancel
            </button>
            <button type="submit" class="primary" aria-busy={saving.isUnderWay()}>
              Save rule
            </button>
          </div>
        </form>
      </dialog>
    </Portal>
  );
}
