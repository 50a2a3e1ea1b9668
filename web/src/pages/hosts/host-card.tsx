import { Show } from 'solid-js';
import { Sparkline } from '../../charts/sparkline.tsx';
import { hostPath, link } from '../../frame/address.ts';
import { DeleteHost } from '../../parts/delete-host.tsx';
import { bytesPerSecond, percent } from '../../parts/format.ts';
import { HostNotes, isOld, StateMark, stateOf } from '../../parts/host-state.tsx';
import { type Fleet, FLEET_SECONDS } from '../../store/fleet.ts';
import type { Host } from '../../store/host.ts';
import { hostName } from '../../store/host.ts';
import { useLiveHost } from './live-host.ts';

export function HostCard(props: { fleet: Fleet; host: Host }) {
  const live = useLiveHost(props.fleet, props.host);
  const cpu = () => {
    const value = live.figures().cpu;
    return value === null ? '–' : String(Math.round(value * 100));
  };
  return (
    <article
      class="card host"
      data-host={props.host.hostId}
      data-state={stateOf(props.host)}
      data-old={isOld(props.host)}
    >
      <header>
        <StateMark state={stateOf(props.host)} />
        <a href={link(hostPath(props.host.hostId))}>{hostName(props.host.hostId)}</a>
        <span class="notes">
          <HostNotes host={props.host} newestRowMs={live.newestRow()} />
        </span>
        <Show when={stateOf(props.host) === 'offline'}>
          <DeleteHost class="plain" hostId={props.host.hostId} onDeleted={() => void props.fleet.reload()}>
            ×
          </DeleteHost>
        </Show>
      </header>
      <div class="hero">
        <span class="big">
          <em>CPU</em>
          {cpu()}
          <small>%</small>
        </span>
        <Sparkline
          data={() => live.history('system.cpu.utilization')}
          seconds={FLEET_SECONDS}
          top={1}
          isOld={isOld(props.host)}
          label={`CPU of ${props.host.hostId}, last 3 minutes`}
        />
      </div>
      <dl>
        <dt>Memory</dt>
        <dd>{percent(live.figures().memory)}</dd>
        <dt>Disk</dt>
        <dd>{percent(live.figures().disk)}</dd>
        <dt>In</dt>
        <dd>{bytesPerSecond(live.figures().in)}</dd>
        <dt>Out</dt>
        <dd>{bytesPerSecond(live.figures().out)}</dd>
      </dl>
    </article>
  );
}
