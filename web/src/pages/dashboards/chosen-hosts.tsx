// The hosts that `$hosts` stands for. They are in the address: `?hosts=db-*,web-1` or `?hosts=role=db`.
import { type Accessor, createMemo, Show } from 'solid-js';
import './chosen-hosts.css';
import { query, setQuery } from '../../frame/address.ts';
import { fillHosts, globsPattern, namesPattern } from '../../panels/hosts-variable.ts';
import type { PanelQuery } from '../../panels/panel-spec.ts';
import { useFoundHosts } from '../../store/found-hosts.ts';
import { hostName } from '../../store/host.ts';

export const listIn = (text: string): string[] => text.split(',').flatMap((item) => item.trim() || []);

export type ChosenHosts = ReturnType<typeof createChosenHosts>;

/** @param preset the hosts if the address has none. */
export function createChosenHosts(preset: Accessor<readonly string[]> = () => []) {
  const text = createMemo(() => query('hosts') ?? preset().join(', '));
  /** Names and globs go into the query, so they also find hosts that are gone. Anything else is searched, as on the page Hosts. */
  const isSearch = createMemo(() => text().includes('=') || (!text().includes(',') && /\S\s+\S/.test(text())));
  const { found, problem } = useFoundHosts(() => (isSearch() ? text() : ''));
  /** Null until the search has a result. */
  const names = createMemo(() =>
    isSearch() ? (found()?.hosts.map(({ hostId }) => hostName(hostId)) ?? null) : listIn(text()),
  );
  const pattern = createMemo(() => (isSearch() ? namesPattern : globsPattern)(names() ?? []));
  const fillQuery = (promql: string) => fillHosts(promql, pattern());
  return {
    text,
    fillQuery,
    names: () => names() ?? [],
    isReady: () => names() !== null,
    problem: () => problem() || (found()?.hosts.length === 0 ? `No host matches ${text()}.` : ''),
    fill: (queries: readonly PanelQuery[]): PanelQuery[] =>
      queries.map((one) => ({ ...one, promql: fillQuery(one.promql), written: one.promql })),
    // An empty parameter would leave the address, and bring back the preset.
    choose: (typed: string) => setQuery({ hosts: typed.trim() || (preset().length > 0 ? '*' : null) }),
  };
}

export function HostsField(props: { label: string; hosts: ChosenHosts }) {
  return (
    <label class="hosts-field">
      <span class="muted">{props.label}</span>
      <input
        type="search"
        placeholder="all, or db-*, web-1, role=db"
        title="Names, globs or labels for $hosts. Enter applies them."
        spellcheck={false}
        value={props.hosts.text()}
        onChange={(event) => props.hosts.choose(event.currentTarget.value)}
        onInput={({ currentTarget }) => currentTarget.value === '' && props.hosts.choose('')}
      />
      <Show when={props.hosts.problem()}>
        <span class="small" role="status">
          {props.hosts.problem()}
        </span>
      </Show>
    </label>
  );
}
