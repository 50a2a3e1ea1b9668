// Draws the map. Rows flow from the top to the bottom, so one layout serves a phone and a wide screen.
import { Index, type JSX, Show } from 'solid-js';
import { FaultButtons, WORDS } from '../../break-it/controls.tsx';
import { conditionOf, Sentry } from '../../break-it/sentry.tsx';
import { leaderOf, type Member, roleOf, type StoryEvent } from '../../break-it/story.ts';
import { query, setQuery } from '../../frame/address.ts';
import { RedisButtons } from './more-faults.tsx';
import { type Part, rolePill } from './parts.ts';
import { type Rate, rateText, total } from './rates.ts';
import type { System } from './system.ts';

/** More brokers than this share their links, and each shows its own flows as figures. */
const IN_ONE_ROW = 3;

const ICONS: Readonly<Record<string, string>> = {
  agents: 'M3 4h18v12H3zM8 20h8M12 16v4M6 10h3l2-3 2 6 2-3h3',
  redis: 'M3 7l9-4 9 4-9 4zM3 12l9 4 9-4M3 17l9 4 9-4',
  dashboard: 'M3 4h18v16H3zM3 9h18M7 16l3-3 3 3 4-4',
  pool: 'M4 6h16M4 12h11M4 18h6',
  subscribers: 'M5 19h.1M5 12a7 7 0 0 1 7 7M5 5a14 14 0 0 1 14 14',
};

interface Flow {
  readonly name: string;
  /** Undefined if there is no such link. */
  readonly rate: Rate | undefined;
  readonly unit: string;
}

/** One link for each column below it. With `isFan`, all begin in the middle. */
function Links(props: { flows: readonly Flow[]; isFan?: boolean }) {
  const stateOf = ({ rate }: Flow) =>
    rate === undefined ? 'absent' : rate === null ? 'unknown' : rate > 0 ? 'moving' : 'still';
  function pathOf(at: number): string {
    const x = (100 * (at + 0.5)) / props.flows.length;
    return props.isFan ? `M50 0C50 50 ${x} 0 ${x} 60V100` : `M${x} 0V100`;
  }
  return (
    <div class="map-links" classList={{ fan: props.isFan }}>
      <Index each={props.flows}>
        {(flow, at) => (
          <div data-flow={flow().name} data-state={stateOf(flow())}>
            <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
              <path d={pathOf(at)} />
              <path d={pathOf(at)} />
            </svg>
            <span class="unseen">{flow().name}: </span>
            <b title={flow().name}>{rateText(flow().rate ?? null, flow().unit)}</b>
          </div>
        )}
      </Index>
    </div>
  );
}

function Node(props: { id: string; part: Part | undefined; picture?: JSX.Element; children?: JSX.Element }) {
  const isOpen = () => query('part') === props.id;
  return (
    <button
      type="button"
      class="map-node"
      data-part={props.id}
      data-tone={props.part?.tone}
      aria-expanded={isOpen()}
      onClick={() => setQuery({ part: isOpen() ? null : props.id, machine: null })}
    >
      {props.picture}
      <b>
        <Show when={ICONS[props.id]}>
          <svg viewBox="0 0 24 24" aria-hidden="true">
            <path d={ICONS[props.id]} />
          </svg>
        </Show>
        {props.part?.name}
      </b>
      <span class="pill" data-tone={props.part?.tone}>
        {props.part?.state}
      </span>
      <small>
        {props.part?.line}
        {props.children}
      </small>
    </button>
  );
}

function replayedMember(system: System, member: Member, replayed: StoryEvent): { member: Member; part: Part } {
  const isBefore = ({ id, at }: { id: string; at: number }) => id === member.id && at <= replayed.at;
  const { to: state = 'unknown', term = 0 } = system.changes().findLast(isBefore) ?? {};
  const kind = system.faults.acts().findLast(isBefore)?.kind;
  const faults = kind === 'crash' || kind === 'pause' || kind === 'cut' ? [kind] : [];
  // A leader that was killed from outside has recorded nothing.
  const isWell =
    faults.every((fault) => fault === 'cut') &&
    state !== 'unknown' &&
    (roleOf(state) !== 'leader' || replayed.id === member.id) &&
    !(replayed.isSilence && replayed.id === member.id);
  return {
    member: { ...member, role: roleOf(state), term, faults, isWell },
    part: { name: member.id, ...rolePill(isWell ? state : 'unknown'), line: 'in the replay', figures: {} },
  };
}

function Broker(props: { system: System; member: Member; at: number; replayed: StoryEvent | undefined }) {
  const { system } = props;
  /** The broker now, or at the time of the event that is replayed. */
  const shown = (): { member: Member; part: Part | undefined } =>
    props.replayed === undefined
      ? { member: props.member, part: system.parts().get(`broker/${props.member.id}`) }
      : replayedMember(system, props.member, props.replayed);
  const condition = () => conditionOf(shown().member);
  const role = () => (condition() === 'well' || condition() === 'frozen' ? shown().member.role : 'follower');
  const gaze = () => {
    const watched = system.members().findIndex(({ id }) => id === (props.replayed ?? leaderOf(system.members()))?.id);
    return watched < 0 ? 0 : (Math.sign(watched - props.at) as -1 | 0 | 1);
  };
  const flows = () => system.flows()[props.at];
  return (
    <div class="map-broker" data-plate={props.member.id} data-role={role()} data-condition={condition()}>
      <Node
        id={`broker/${props.member.id}`}
        part={shown().part}
        picture={
          <svg viewBox="-70 -124 140 132" aria-hidden="true">
            <Sentry role={role()} condition={condition()} gaze={gaze()} heard={0} />
          </svg>
        }
      >
        <Index each={shown().member.faults}>{(fault) => <em>{WORDS[fault()].state}</em>}</Index>
        <Show when={system.members().length > IN_ONE_ROW && props.member.isWell && !props.replayed}>
          <br />
          takes {rateText(flows()?.taken ?? null)}
          <br />
          stores {rateText(flows()?.stored ?? null)}
        </Show>
      </Node>
      <FaultButtons cluster={system} member={props.member} />
    </div>
  );
}

export function Diagram(props: { system: System; replayed: StoryEvent | undefined }) {
  const { system } = props;
  const isMany = () => system.members().length > IN_ONE_ROW;
  const lacksRedis = () => system.parts().get('redis')?.tone === 'absent';
  const sum = (key: keyof ReturnType<System['flows']>[number]) => total(system.flows().map((flows) => flows[key]));
  const ofBrokers = (key: 'taken' | 'stored'): Flow[] =>
    isMany()
      ? [{ name: `${key} by all brokers`, rate: sum(key), unit: 'row' }]
      : system
          .members()
          .map(({ id }, at) => ({ name: `${key} by ${id}`, rate: system.flows()[at]?.[key], unit: 'row' }));
  const isRedisUnknown = () => system.parts().get('redis')?.tone === 'unknown';
  const copied = () => (isRedisUnknown() ? null : sum('copied'));
  function logText(): string {
    const { replayed } = props;
    const leader = leaderOf(
      system.members().map((member) => (replayed ? replayedMember(system, member, replayed).member : member)),
    );
    return leader ? `${leader.term > 0 ? `term ${leader.term}, ` : ''}${leader.id} leads` : 'no known leader';
  }
  const node = (id: string) => <Node id={id} part={system.parts().get(id)} />;
  return (
    <div class="map" classList={{ crowded: isMany(), replaying: props.replayed !== undefined }}>
      {node('agents')}
      <Links isFan flows={ofBrokers('taken')} />
      <div class="map-row brokers">
        <Index each={system.members()}>
          {(member, at) => <Broker system={system} member={member()} at={at} replayed={props.replayed} />}
        </Index>
      </div>
      <Links flows={ofBrokers('stored')} />
      <p class="map-log">
        <b>Raft logs</b> {logText()}
      </p>
      <Links
        flows={[
          { name: 'written to Redis', rate: lacksRedis() ? undefined : copied(), unit: 'row' },
          { name: 'sent to the dashboard', rate: system.messages('received'), unit: 'message' },
          { name: 'computed, small ones without a thread', rate: sum('computed'), unit: 'job' },
        ]}
      />
      <div class="map-row">
        <div class="map-broker" data-condition={lacksRedis() || isRedisUnknown() ? 'unknown' : 'well'}>
          <Node id="redis" part={system.parts().get('redis')}>
            <Show when={lacksRedis()}>
              Add one with <code>{system.faults.areAllowed() ? '--redis' : '--storage'}</code>
            </Show>
          </Node>
          <RedisButtons system={system} />
        </div>
        {node('dashboard')}
        {node('pool')}
      </div>
      <Links flows={[{ name: 'pushed to subscribers', rate: system.messages('pushed'), unit: 'message' }]} />
      {node('subscribers')}
    </div>
  );
}
