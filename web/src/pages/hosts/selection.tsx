// Selects hosts for Compare. Their ids are in the address: `?selected=web-1,web-3`.
import { Show } from 'solid-js';
import { link, query, setQuery } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { type Host, hostName } from '../../store/host.ts';
import { chartsUntilMoment } from '../../store/moment.ts';

/** The length of the charts that end at a moment of the past. */
const SECONDS = 900;

const selected = (): string[] => query('selected')?.split(',').filter(Boolean) ?? [];

export function SelectHost(props: { hostId: string }) {
  const others = () => selected().filter((hostId) => hostId !== props.hostId);
  return (
    <input
      type="checkbox"
      class="select-host"
      aria-label={`Select ${hostName(props.hostId)}`}
      title="Select to compare"
      checked={selected().includes(props.hostId)}
      onChange={({ currentTarget }) =>
        setQuery({ selected: [...others(), ...(currentTarget.checked ? [props.hostId] : [])].join() }, 'replace')
      }
    />
  );
}

/** Leads to the charts of the selected hosts, or else of those that the search has found. */
export function CompareBar(props: { found: readonly Host[] }) {
  const hosts = () => (selected().length > 0 ? selected() : props.found.map(({ hostId }) => hostId));
  const path = () => {
    // A search also finds hosts that are added later. Compare has no filter for states.
    const isSearch = selected().length === 0 && query('state') === null;
    const choice = new URLSearchParams(isSearch ? { q: query('q') ?? '' } : { hosts: hosts().join() });
    return `/compare?${[choice.toString(), chartsUntilMoment(SECONDS)].filter(Boolean).join('&')}`;
  };
  return (
    <Show when={selected().length > 0 || (query('q') !== null && props.found.length > 1)}>
      <div class="compare-bar card">
        <a href={link(path())}>Compare {count(hosts().length, 'host')}</a>
        <Show when={selected().length > 0}>
          <button type="button" class="plain" onClick={() => setQuery({ selected: null })}>
            Clear the selection
          </button>
        </Show>
      </div>
    </Show>
  );
}
