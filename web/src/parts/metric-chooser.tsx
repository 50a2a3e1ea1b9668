// A button with the name of the chosen metric. It opens a list of all metrics, with a search field.
import { type Accessor, createMemo, createSignal, For, onMount, Show } from 'solid-js';
import './metric-chooser.css';
import { go } from '../frame/address.ts';
import { explorePath } from '../panels/panel-spec.ts';
import { mainMetrics, metricOf } from '../store/metrics.ts';
import { useSeriesNames } from '../store/series-names.ts';

export interface MetricChoice {
  readonly id: string;
  readonly label: string;
  readonly fn: string;
  /** True if `id` is a query for Explore. */
  readonly isQuery?: boolean;
}

const SIMILAR = 0.5;
const SIMILAR_MAX = 6;
const LISTED_MAX = 1_000;

/** Outside of braces, no selector of a metric has these characters. */
export const isPromql = (text: string): boolean =>
  /[([<>=]|\s[-+*/]\s/.test(text.replace(/\{.*\}/, '')) || /=~|!=|!~/.test(text);

interface ChooserProps {
  readonly chosen: string;
  readonly label?: string;
  /** Loads another list than that of vedette's own names. Any text can then be chosen. */
  readonly useChoices?: () => Accessor<readonly MetricChoice[]>;
  /** @param fn the usual function for this metric: the rate for a counter, the average for a gauge. */
  readonly onChoose: (id: string, fn: string) => void;
}

export function MetricChooser(props: ChooserProps & { isOpen: boolean; onOpen: (isOpen: boolean) => void }) {
  let button!: HTMLButtonElement;
  const close = () => {
    props.onOpen(false);
    button.focus();
  };
  return (
    <div
      class="chooser"
      onFocusOut={(event) => {
        if (event.relatedTarget instanceof Node && !event.currentTarget.contains(event.relatedTarget))
          props.onOpen(false);
      }}
    >
      <button
        type="button"
        ref={button}
        aria-haspopup="listbox"
        aria-expanded={props.isOpen}
        title="Choose a metric"
        onClick={() => props.onOpen(!props.isOpen)}
      >
        {props.label ?? metricOf(props.chosen).label}
      </button>
      <Show when={props.isOpen}>
        <Choices {...props} onClose={close} />
      </Show>
    </div>
  );
}

const pairsOf = (word: string) => new Set(Array.from(word.slice(1), (letter, at) => `${word[at]}${letter}`));

/** From 0 to 1: the share of pairs of letters that two words have in common (Dice's coefficient). */
function similarity(one: string, other: string): number {
  const [a, b] = [pairsOf(one), pairsOf(other)];
  return (2 * [...a].filter((pair) => b.has(pair)).length) / Math.max(1, a.size + b.size);
}

/** Metrics with a part of their name that is spelled almost like `search`, the most similar ones first. */
function similar(search: string, choices: readonly MetricChoice[]): MetricChoice[] {
  const word = search.toLowerCase();
  const scoreOf = ({ id, label }: MetricChoice) =>
    Math.max(...[id, ...`${id} ${label}`.split(/[^A-Za-z0-9]+/)].map((part) => similarity(word, part.toLowerCase())));
  return choices
    .map((choice) => ({ choice, score: scoreOf(choice) }))
    .filter(({ score }) => score >= SIMILAR)
    .sort((a, b) => b.score - a.score)
    .slice(0, SIMILAR_MAX)
    .map(({ choice }) => choice);
}

function useOwnNames(): Accessor<readonly MetricChoice[]> {
  const names = useSeriesNames();
  return () => [
    ...mainMetrics,
    ...names().map(({ id, isCounter, promql }) =>
      promql === undefined
        ? { ...metricOf(id), fn: isCounter ? 'rate' : 'avg' }
        : { id: promql, label: `${id} (histogram, opens Explore)`, fn: '', isQuery: true },
    ),
  ];
}

function Choices(props: ChooserProps & { onClose: () => void }) {
  let field!: HTMLInputElement;
  let list!: HTMLUListElement;
  const [search, setSearch] = createSignal('');
  const [marked, setMarked] = createSignal(0);
  onMount(() => field.focus());

  const all = createMemo((props.useChoices ?? useOwnNames)());
  const matching = createMemo(() => {
    const words = search().toLowerCase().split(/\s+/).filter(Boolean);
    const textOf = ({ id, label, isQuery }: MetricChoice) => (isQuery ? label : `${id} ${label}`).toLowerCase();
    return all().filter((choice) => words.every((word) => textOf(choice).includes(word)));
  });
  /** The list may lack the metric: it comes from a few hosts, or from one hour. */
  function offers(id: string): MetricChoice[] {
    if (props.useChoices !== undefined) return [{ id, label: `Use “${id}”`, fn: 'avg' }];
    const draw = { id, label: `Draw “${id}” in Explore`, fn: '', isQuery: true };
    if (isPromql(id)) return [draw];
    return [
      { id, label: `Ask all hosts for “${id}”`, fn: 'avg' },
      ...(/^[\w:]*_[\w:]*(?:\{|$)/.test(id) ? [draw] : []),
    ];
  }
  const found = createMemo((): MetricChoice[] =>
    matching().length > 0
      ? matching().slice(0, LISTED_MAX)
      : [...(isPromql(search()) ? [] : similar(search(), all())), ...offers(search().trim())],
  );
  const isUnknown = () => matching().length === 0 && all().length > mainMetrics.length && !isPromql(search());

  function choose({ id, fn, isQuery }: MetricChoice): void {
    props.onClose();
    if (isQuery) go(explorePath({ queries: [{ promql: id }] }));
    else props.onChoose(id, fn);
  }

  function press(event: KeyboardEvent): void {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const choice = found()[marked()];
    if (step !== undefined) {
      setMarked((at) => Math.min(found().length - 1, Math.max(0, at + step)));
      list.children[marked()]?.scrollIntoView({ block: 'nearest' });
    } else if (event.key === 'Enter' && choice !== undefined) choose(choice);
    else if (event.key === 'Escape') props.onClose();
    else return;
    event.preventDefault();
  }

  return (
    <div class="choices card">
      <input
        ref={field}
        type="search"
        role="combobox"
        aria-expanded="true"
        aria-controls="metric-choices"
        aria-activedescendant={`metric-${marked()}`}
        aria-label="Search metrics"
        placeholder="Search metrics"
        onInput={(event) => {
          setSearch(event.currentTarget.value);
          setMarked(0);
        }}
        onKeyDown={press}
      />
      <Show when={isUnknown()}>
        <p class="muted small" role="status">
          No such metric{found().length > 1 ? '. Did you mean:' : '.'}
        </p>
      </Show>
      <ul ref={list} id="metric-choices" role="listbox" aria-label="Metrics">
        <For each={found()}>
          {(choice, at) => (
            <li
              id={`metric-${at()}`}
              role="option"
              aria-selected={props.chosen === choice.id}
              data-marked={marked() === at()}
              // Keeps the focus in the search field until the choice is made.
              onPointerDown={(event) => event.preventDefault()}
              onClick={() => choose(choice)}
            >
              {choice.label}
            </li>
          )}
        </For>
      </ul>
      <Show when={matching().length > LISTED_MAX}>
        <p class="muted small">Type to search the other {matching().length - LISTED_MAX}.</p>
      </Show>
    </div>
  );
}
