// Rules, silences and receivers, in the form of `GET /api/v1/alerts/rules`, `alerts/receivers` and `silences`.
import { createSignal } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import {
  type Json,
  type AnswerOf,
  type Call,
  type CallArguments,
  isTransient,
  messageOf,
  request,
  type RouteKey,
} from '../../parts/api.ts';
import { reloadAlerts } from '../../store/alerts.ts';
import { createLoader } from '../../parts/loader.ts';
import { poll } from '../../parts/poll.ts';

export type RuleAnswer = Json<'RuleAnswer'>;
export type Silence = Json<'Silence'>;
export type Inhibition = Json<'Inhibition'>;
export type Receiver = Json<'Receiver'>;

interface AlertSettings {
  rules: readonly RuleAnswer[];
  silences: readonly Silence[];
  accepted: readonly Json<'Acceptance'>[];
  inhibitions: readonly Inhibition[];
  receivers: readonly Receiver[] | null;
}

const EVERY_MS = 5_000;
/** The wait grows by this for each rule, because a thousand rules are a megabyte. */
const PER_RULE_MS = 20;

export function createAlertsData() {
  // Keeps the objects that have not changed, so that their buttons keep the focus.
  const [store, setStore] = createStore<AlertSettings>({
    rules: [],
    silences: [],
    accepted: [],
    inhibitions: [],
    receivers: null,
  });
  const [incomplete, setIncomplete] = createSignal<string>();
  // Separate, because a load follows every change, and must not clear the error of that change.
  const [changeProblem, setChangeProblem] = createSignal<string | null>(null);

  const { load, error } = createLoader(
    () =>
      Promise.all([
        request('GET /api/v1/alerts/rules'),
        request('GET /api/v1/silences'),
        request('GET /api/v1/alerts/receivers'),
        request('GET /api/v1/alerts/inhibitions'),
        request('GET /api/v1/alerts/accepted'),
      ]),
    (lists) => {
      const [{ rules }, { silences }, { receivers }, { inhibitions }, { accepted }] = lists;
      setStore('rules', reconcile(rules, { key: 'name' }));
      setStore('silences', reconcile(silences, { key: 'id' }));
      setStore('accepted', reconcile(accepted, { key: 'id' }));
      setStore('receivers', reconcile(receivers, { key: 'name' }));
      setStore('inhibitions', reconcile(inhibitions, { key: 'name' }));
      setIncomplete(lists.find(({ complete }) => complete === false)?.incompleteReason);
    },
  );

  function loadProblem(): string | null {
    if (error() !== null && !isTransient(error())) return messageOf(error());
    return incomplete() === undefined ? null : `The rules, silences and receivers may be old: ${incomplete()}.`;
  }

  /**
   * Makes a change, and shows its result. Returns the response, or null if it failed.
   * @param showProblem shows an error message, or clears it; by default at the top of the page.
   */
  async function change<Key extends RouteKey>(
    key: Key,
    call: Call<Key>,
    showProblem: (problem: string | null) => void = setChangeProblem,
  ): Promise<AnswerOf<Key> | null> {
    try {
      const answer = await request(key, ...([call] as CallArguments<Key>));
      showProblem(null);
      return answer;
    } catch (failure) {
      showProblem(messageOf(failure));
      return null;
    } finally {
      await Promise.all([load(), reloadAlerts()]);
    }
  }

  poll(() => EVERY_MS + store.rules.length * PER_RULE_MS, load);
  return {
    rules: () => store.rules,
    silences: () => store.silences,
    accepted: () => store.accepted,
    inhibitions: () => store.inhibitions,
    receivers: () => store.receivers,
    problem: () => changeProblem() ?? loadProblem(),
    change,
    load,
  };
}

export type AlertsData = ReturnType<typeof createAlertsData>;
