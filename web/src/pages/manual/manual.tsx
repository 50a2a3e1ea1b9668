// The page "Manual": one page of `docs`, or the results of the search in `?q=`.
import { createMemo, For, Match, onMount, Show, Switch } from 'solid-js';
import { link, query, setQuery, showAnchor } from '../../frame/address.ts';
import { setTitle } from '../../frame/title.ts';
import { files } from './files.ts';
import './manual.css';
import { fileOf, htmlOf, sectionsOf } from './render.ts';
import { createSearch } from './search.ts';

const RESULTS_MAX = 30;
let search: ReturnType<typeof createSearch> | undefined;

export function Manual(props: { id: string }) {
  const asked = () => query('q') ?? '';
  return (
    <div class="manual">
      <div class="manual-head" role="search">
        <a href={link('/manual')}>All pages</a>
        <input
          type="search"
          aria-label="Search the manual"
          placeholder="Search the manual"
          value={asked()}
          onInput={({ currentTarget }) => setQuery({ q: currentTarget.value }, asked() === '' ? 'push' : 'replace')}
        />
      </div>
      <Switch
        fallback={
          <section class="card empty">
            <h1>The manual has no page {props.id}</h1>
          </section>
        }
      >
        <Match when={asked().trim() !== ''}>
          <Results asked={asked()} />
        </Match>
        <Match when={fileOf(files, props.id)}>{(file) => <Article file={file()} />}</Match>
      </Switch>
    </div>
  );
}

function Article(props: { file: string }) {
  const sections = sectionsOf(files.texts.get(props.file) ?? '');
  const contents = sections.filter(({ level }) => level === 2);
  onMount(() => {
    setTitle(sections[0]?.heading ?? 'Manual');
    // The browser has looked for the anchor before the text was there.
    showAnchor();
  });
  return (
    <>
      <article class="card" innerHTML={htmlOf(files, props.file, link)} />
      <Show when={contents.length > 2}>
        <nav aria-label="On this page">
          <For each={contents}>{({ heading, anchor }) => <a href={link(`#${anchor}`)}>{heading}</a>}</For>
        </nav>
      </Show>
    </>
  );
}

function Results(props: { asked: string }) {
  const found = createMemo(() => (search ??= createSearch(files))(props.asked));
  const summary = (): string => {
    const { length } = found();
    if (length === 0) return 'No section has all these words';
    if (length > RESULTS_MAX) return `The best ${RESULTS_MAX} of ${length} sections`;
    return length === 1 ? '1 section' : `${length} sections`;
  };
  return (
    <section class="card manual-results">
      <h1 aria-live="polite">{summary()}</h1>
      <For each={found().slice(0, RESULTS_MAX)}>
        {({ address, page, heading, excerpt, words }) => (
          <div>
            <a href={link(address)}>{heading === '' ? page : `${page} › ${heading}`}</a>
            <p class="muted">
              <Marked text={excerpt} words={words} />
            </p>
          </div>
        )}
      </For>
    </section>
  );
}

/** @param words have only letters and digits. */
function Marked(props: { text: string; words: readonly string[] }) {
  const pattern = () => new RegExp(`(?<![\\p{L}\\p{N}])((?:${props.words.join('|')})\\p{L}*)`, 'iu');
  return <>{props.text.split(pattern()).map((part, at) => (at % 2 === 1 ? <mark>{part}</mark> : part))}</>;
}
