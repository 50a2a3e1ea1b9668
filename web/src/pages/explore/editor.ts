// The editor of PromQL: CodeMirror with Prometheus's extension. It is large, so query-field.tsx loads it on demand.
import {
  acceptCompletion,
  autocompletion,
  closeBrackets,
  closeBracketsKeymap,
  closeCompletion,
  type Completion,
  moveCompletionSelection,
} from '@codemirror/autocomplete';
import { history, historyKeymap, insertNewline, standardKeymap } from '@codemirror/commands';
import { bracketMatching, ensureSyntaxTree, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { linter, type LintSource } from '@codemirror/lint';
import { EditorState, StateEffect } from '@codemirror/state';
import { EditorView, keymap, placeholder } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { newCompleteStrategy, PromQLExtension } from '@prometheus-io/codemirror-promql';
import { selector, withoutMacros } from '../../panels/write-query.ts';
import type { Names } from './names.ts';
import { placeOf, UNSUPPORTED } from './problems.ts';

export interface EditorOptions {
  readonly parent: HTMLElement;
  readonly text: string;
  readonly label: string;
  readonly hint: string;
  readonly names: Names;
  readonly onInput: (text: string) => void;
  readonly onEnter: () => void;
}

export interface Editor {
  setText(text: string): void;
  /** Marks an error of the brokers while the editor has this text. */
  setError(text: string, error: string): void;
  focus(): void;
  destroy(): void;
}

const colours = HighlightStyle.define([
  {
    tag: [tags.function(tags.variableName), tags.operatorKeyword, tags.modifier, tags.keyword],
    color: 'var(--accent)',
  },
  { tag: tags.labelName, color: 'var(--stand)' },
  { tag: tags.string, color: 'var(--ok)' },
  { tag: tags.number, color: 'var(--warn)' },
  { tag: tags.comment, color: 'var(--muted)' },
]);

/** A query that takes longer to parse is checked only by the brokers. */
const PARSE_MS = 200;

/** The extension does not suggest these. They can stand where an operator can. */
const NEWER_WORDS: readonly Completion[] = [
  { label: 'anchored', type: 'keyword', info: 'Use the samples at both ends of the range, without extrapolation' },
  { label: 'smoothed', type: 'keyword', info: 'Interpolate between the samples around each end of the range' },
  ...['bitand', 'bitor', 'bitxor'].map((label) => ({ label })),
];

const errorChanged = StateEffect.define();

function completion(names: Names) {
  const metrics = new Set<string>();
  const ofMetric = (metric = '') => (metric === '' ? '' : selector(metric));
  const all = newCompleteStrategy({
    // The metadata has no help texts to show.
    maxMetricsMetadata: 0,
    remote: {
      async metricNames() {
        const found = await names.values('__name__', '');
        for (const name of found) metrics.add(name);
        return found;
      },
      labelNames: (metric) => names.labels(ofMetric(metric)),
      labelValues: (label, metric) => names.values(label, ofMetric(metric)),
      metricMetadata: async () => ({}),
      series: async () => [],
      flags: async () => ({}),
    },
  });
  /** Names such as `my.gauge` need quotes. */
  const quoted = (option: Completion): Completion =>
    option.type !== 'constant' || /^[A-Za-z_:][\w:]*$/.test(option.label)
      ? option
      : { ...option, apply: metrics.has(option.label) ? selector(option.label) : JSON.stringify(option.label) };
  const isSupported = ({ label }: Completion) => !UNSUPPORTED.has(label) || metrics.has(label);
  return {
    async promQL(context) {
      const found = await all.promQL(context);
      if (found === null) return null;
      const newer = found.options.some(({ label }) => label === 'atan2') ? NEWER_WORDS : [];
      return { ...found, options: [...found.options.filter(isSupported).map(quoted), ...newer] };
    },
  } satisfies typeof all;
}

export function createEditor({ parent, text, label, hint, names, onInput, onEnter }: EditorOptions): Editor {
  const promql = new PromQLExtension().setComplete({ completeStrategy: completion(names) }).activateLinter(false);
  const whileTyping = promql.getLinter().promQL();
  let refused = { text: '', error: '' };
  function diagnose(view: EditorView): ReturnType<LintSource> {
    const now = view.state.doc.toString();
    const place = now === refused.text ? placeOf(now, refused.error) : null;
    if (place !== null) return [{ ...place, severity: 'error' }];
    const doc = withoutMacros(now);
    // A variable of a dashboard can stand for any part of a query, so only the brokers can judge it.
    if (now.trim() === '' || doc.replace(/"(?:\\.|[^"\\])*"/g, '').includes('$')) return [];
    // The linter knows no macros, so it gets a copy without them. It reads only the state of its view.
    const copy = EditorState.create({ doc, extensions: promql.asExtension() });
    if (ensureSyntaxTree(copy, now.length, PARSE_MS) === null) return [];
    return whileTyping({ state: copy.update({}).state } as EditorView);
  }
  function enter(target: EditorView): boolean {
    closeCompletion(target);
    onEnter();
    return true;
  }
  const view = new EditorView({
    parent,
    doc: text,
    extensions: [
      promql.asExtension(),
      // Enter runs what was typed, unless the user has moved to a suggestion.
      autocompletion({ icons: false, selectOnOpen: false }),
      linter(diagnose, {
        delay: 400,
        needsRefresh: ({ transactions }) =>
          transactions.some(({ effects }) => effects.some((one) => one.is(errorChanged))),
      }),
      keymap.of([
        { key: 'Enter', run: enter, shift: insertNewline },
        {
          key: 'Tab',
          run: (target) =>
            acceptCompletion(target) || (moveCompletionSelection(true)(target) && acceptCompletion(target)),
        },
        ...closeBracketsKeymap,
        ...standardKeymap,
        ...historyKeymap,
      ]),
      [
        history(),
        closeBrackets(),
        bracketMatching(),
        syntaxHighlighting(colours),
        placeholder(hint),
        EditorView.lineWrapping,
      ],
      EditorView.contentAttributes.of({ 'aria-label': label }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onInput(state.doc.toString())),
    ],
  });
  return {
    setText(next) {
      if (next !== view.state.doc.toString())
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: next } });
    },
    setError(asked, error) {
      refused = { text: asked, error };
      view.dispatch({ effects: errorChanged.of(null) });
    },
    focus() {
      view.dispatch({ selection: { anchor: view.state.doc.length } });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
}
