// The state of a host: a mark, and a text if something is wrong.
import { Show } from 'solid-js';
import { shownState } from '../../../src/core/data/model/quiet-targets.ts';
import { type Answer, lastValue } from '../answers/answer.ts';
import { hostPath, link } from '../frame/address.ts';
import { alertsOf, isUrgent } from '../store/alerts.ts';
import { isClusterUnavailable } from '../store/cluster.ts';
import { type HostList, isOutdated } from '../store/fleet.ts';
import { type Host, hostName } from '../store/host.ts';
import { linkState, serverNow } from '../stream/connection.ts';
import { duration } from './format.ts';
import { browserNow } from './now.ts';

type WithState = Pick<Host, 'state' | 'current' | 'kind' | 'jobs'>;

/** The state of the host; 'unknown' if it may be outdated, because its shard, the brokers or the dashboard cannot respond. */
export const stateOf = (host: WithState): string =>
  !host.current || isClusterUnavailable() || linkState() === 'lost' ? 'unknown' : shownState(host);

const FRESH = new Set(['online', 'suspect']);
/** If a host's state is unknown, the text calls its values "last known" once its newest row is this old. */
const FRESH_ROW_MS = 15_000;

/** True if the values of the host may be outdated. */
export const isOld = (host: WithState): boolean => !FRESH.has(stateOf(host));

/** Describes what is wrong with the host; '' if nothing is. */
export function stateText(
  host: WithState & Pick<Host, 'lastSeen' | 'stateSince' | 'sameAs'>,
  newestRowMs: number,
): string {
  browserNow();
  const state = stateOf(host);
  switch (state) {
    case 'online':
      return '';
    case 'suspect':
      return 'heartbeat late';
    case 'stale':
      return newestRowMs === 0 ? 'no rows' : `no rows for ${duration(serverNow() - newestRowMs)}`;
    case 'offline':
      return `offline ${duration(serverNow() - (host.stateSince ?? host.lastSeen))}`;
    case 'quiet':
      return 'ended or idle';
    case 'unseen':
      return host.kind === 'target' ? 'not seen alive yet' : 'no heartbeat yet';
    case 'removed':
      if (host.kind === 'target') return 'target removed';
      return host.sameAs === undefined ? 'removed' : 'renamed';
    case 'retired':
      return 'deleted';
    default:
      return serverNow() - newestRowMs < FRESH_ROW_MS ? 'state unknown' : 'last known values';
  }
}

/** A warning if several hosts use the same id, probably because they are clones. Otherwise ''. */
export function duplicatesText({ hostId, duplicates }: Pick<Host, 'hostId' | 'duplicates'>): string {
  if (duplicates.length === 0) return '';
  const addresses = duplicates.map(({ address }) => address).join(' and ');
  return `${duplicates.length} agents report as ${hostId}, from ${addresses}: its charts mix their rows. Give each host its own --host-id.`;
}

export const rejectionText = (host: Pick<Host, 'rejection'> | null): string =>
  host?.rejection ? `The brokers reject rows of this host: ${host.rejection}.` : '';

const TONES: Readonly<Record<string, string>> = { online: 'ok', suspect: 'warn', stale: 'warn', offline: 'bad' };

export const toneOf = (state: string): string => TONES[state] ?? '';

export const StateMark = (props: { state: string }) => (
  <i class="mark" data-state={props.state} role="img" aria-label={props.state} />
);

/** Describes what is wrong with one of the hosts of `createHostStates`. Null if nothing is, or if that is not known. */
export function troubleOf(states: Answer<HostList>, hostId: string): Trouble | null {
  const host = isOutdated(states) ? undefined : lastValue(states)?.hosts.find((one) => one.hostId === hostId);
  if (host === undefined || !isOld(host) || stateOf(host) === 'unknown') return null;
  return { text: stateText(host, 0), tone: toneOf(stateOf(host)) };
}

export interface Trouble {
  readonly text: string;
  readonly tone: string;
}

export const TroublePill = (props: { trouble: Trouble | null }) => (
  <Show when={props.trouble}>
    {(trouble) => (
      <span class="pill" data-tone={trouble().tone}>
        {trouble().text}
      </span>
    )}
  </Show>
);

/** Links to the alerts that are firing. The offline alert is left out, because the host's state already shows it. */
const AlertNote = (props: { hostId: string }) => {
  const alerts = () => alertsOf(props.hostId).filter(({ rule }) => rule !== 'host-offline');
  /** `CPU of web-3 is above 90 %` → `CPU is above 90 %` */
  const short = () => alerts()[0]?.text.replace(` of ${hostName(props.hostId)} is`, ' is');
  return (
    <Show when={alerts().length > 0}>
      <a
        class="pill"
        data-tone={alerts().some(isUrgent) ? 'bad' : 'warn'}
        href={link(`/alerts?about=${encodeURIComponent(hostPath(props.hostId))}`)}
        title={alerts()
          .map(({ text }) => text)
          .join('\n')}
      >
        ▲ {alerts().length === 1 ? short() : `${alerts().length} alerts`}
      </a>
    </Show>
  );
};

/** The note about a host on the page "Hosts". */
export const HostNotes = (props: { host: Host; newestRowMs: number }) => (
  <>
    <Show when={stateText(props.host, props.newestRowMs)}>
      {(text) => (
        <span class="pill" data-tone={toneOf(stateOf(props.host))}>
          {text()}
        </span>
      )}
    </Show>
    <AlertNote hostId={props.host.hostId} />
    <Show when={rejectionText(props.host)}>
      {(text) => (
        <span class="pill" data-tone="bad" title={text()}>
          rows rejected
        </span>
      )}
    </Show>
    <Show when={duplicatesText(props.host)}>
      {(text) => (
        <span class="pill" data-tone="warn" title={text()}>
          {props.host.duplicates.length} agents, one id
        </span>
      )}
    </Show>
  </>
);
