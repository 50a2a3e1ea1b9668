// The tabs of a host that have lists, and the charts that belong to these.
import { createMemo, lazy, Show } from 'solid-js';
import { Containers } from './containers.tsx';
import { Details } from './details.tsx';
import { FileSystems } from './file-systems.tsx';
import { ThingList } from './lists/thing-list.tsx';
import { DRIVE_COLUMNS, POOL_COLUMNS, POOL_USE } from './lists/disks.ts';
import { UNIT_COLUMNS, withRunningUnits } from './lists/units.ts';
import { MetricChart } from './metric-chart.tsx';
import { Programs } from './programs/programs.tsx';
import type { ShownHost } from './shown-host.ts';

const ScriptCharts = lazy(async () => ({ default: (await import('./lists/script-charts.tsx')).ScriptCharts }));
const Peers = lazy(async () => ({ default: (await import('./peers.tsx')).Peers }));

export const ProgramsTab = ({ host }: { host: ShownHost }) => (
  <>
    <ThingList host={host} title="Programs with a problem" head="Program" things={host.states.things().stuck} />
    <Programs hostId={host.id} source={host.source} view={host.view} onAlert={host.setDraft} />
    <Show when={host.has('vedette.agent.sockets')}>
      <Peers hostId={host.id} view={host.view} />
    </Show>
  </>
);

export const ContainersTab = ({ host }: { host: ShownHost }) => (
  <>
    <Containers host={host} />
    <Details host={host} group="containers" />
  </>
);

export function UnitsTab({ host }: { host: ShownHost }) {
  const programs = host.states.usePrograms();
  const units = createMemo(() => withRunningUnits(host.states.things().units, programs()));
  return (
    <>
      <ThingList
        host={host}
        title="Units"
        about="Those with a problem, and those of the busiest programs. The figures count only these programs."
        head="Unit"
        columns={UNIT_COLUMNS}
        things={units()}
        nothing={
          host.isKnown() && host.states.answer().state === 'fresh' && host.has('systemd.unit.failed')
            ? 'No unit has failed.'
            : undefined
        }
      />
      <Details host={host} group="units" />
    </>
  );
}

export const DisksTab = ({ host }: { host: ShownHost }) => (
  <>
    <ThingList host={host} title="File systems with a problem" head="Mounted at" things={host.states.things().mounts} />
    <div class="charts">
      <FileSystems hostId={host.id} view={host.view} onAlert={() => host.setDraft({ metric: 'disk' })} />
    </div>
    <ThingList host={host} title="Drives" head="Drive" columns={DRIVE_COLUMNS} things={host.states.things().drives} />
    <ThingList host={host} title="Arrays and ZFS pools" head="Name" things={host.states.things().arrays} />
    <ThingList host={host} title="Thin pools" head="Pool" columns={POOL_COLUMNS} things={host.states.things().pools} />
    <Show when={host.states.things().pools.length > 0}>
      <div class="metric-charts">
        <MetricChart
          hostId={host.id}
          name={POOL_USE}
          title="Use of thin pools"
          isTotal={false}
          view={host.view}
          onAlert={host.setDraft}
        />
      </div>
    </Show>
    <Details host={host} group="disks" />
  </>
);

export const ScriptsTab = ({ host }: { host: ShownHost }) => (
  <>
    <ThingList host={host} title="Scripts" head="Script" things={host.states.things().scripts} />
    <ScriptCharts host={host} />
  </>
);
