import { percentFigure } from '../../../../src/core/base/text/rounding.ts';
import { Sparkline } from '../../charts/sparkline.tsx';
import { link } from '../../frame/address.ts';
import { bytesPerSecond, percent } from '../../parts/format.ts';
import { StateMark } from '../../parts/host-state.tsx';
import { type Host, hostName } from '../../store/host.ts';
import { hostPathUntilMoment } from '../../store/moment.ts';
import type { FleetView } from './fleet-view.tsx';
import { SelectHost } from './selection.tsx';

export function HostCard(props: { fleet: FleetView; host: Host }) {
  const shown = props.fleet.show(props.host);
  const cpu = () => {
    const value = shown.figures().cpu;
    return value === null ? '–' : percentFigure(value, 0);
  };
  return (
    <article
      ref={shown.watch}
      class="card host"
      data-host={props.host.hostId}
      data-state={props.fleet.stateOf(props.host)}
      data-old={shown.isOld()}
    >
      <header>
        <StateMark state={props.fleet.stateOf(props.host)} />
        <a href={link(hostPathUntilMoment(props.host.hostId, props.fleet.seconds))}>{hostName(props.host.hostId)}</a>
        <span class="notes">
          <shown.Notes />
        </span>
        <SelectHost hostId={props.host.hostId} />
      </header>
      <div class="hero">
        <span class="big">
          <em>CPU</em>
          {cpu()}
          <small>%</small>
        </span>
        <Sparkline
          data={() => shown.history('cpu')}
          seconds={props.fleet.seconds}
          top={1}
          isOld={shown.isOld()}
          label={`CPU of ${props.host.hostId}, ${props.fleet.seconds / 60} minutes`}
        />
      </div>
      <dl>
        <dt>Memory</dt>
        <dd>{percent(shown.figures().memory)}</dd>
        <dt>Disk</dt>
        <dd>{percent(shown.figures().disk)}</dd>
        <dt>In</dt>
        <dd>{bytesPerSecond(shown.figures().in)}</dd>
        <dt>Out</dt>
        <dd>{bytesPerSecond(shown.figures().out)}</dd>
      </dl>
    </article>
  );
}
