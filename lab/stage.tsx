// The stage of the lab. Each message is drawn at its real position, and each "patience" bar shows what is left of an election timeout.
import { createSignal, For, Index, onCleanup, Show } from 'solid-js';
import { FaultButtons, WORDS } from '../web/src/break-it/controls.tsx';
import { conditionOf, Sentry } from '../web/src/break-it/sentry.tsx';
import type { Role } from '../web/src/break-it/story.ts';
import type { Member } from './members.ts';
import { ParcelMark } from './parcels.tsx';
import type { Session } from './session.ts';
import { pathOf, pointOn, stagePlaces } from './stage-places.ts';

const ROLES = {
  leader: ['leader', 'lead'],
  follower: ['follower', ''],
  learner: ['learner', ''],
  preCandidate: ['asks around', 'stand'],
  candidate: ['wants to lead', 'stand'],
} as const;
const SAYS: Partial<Record<Role, string>> = { preCandidate: 'Anyone there?', candidate: 'Vote for me!' };

const narrow = matchMedia('(max-width: 720px)');

export function Stage(props: { session: Session }) {
  const { session } = props;
  const [isNarrow, setNarrow] = createSignal(narrow.matches);
  const resized = () => setNarrow(narrow.matches);
  narrow.addEventListener('change', resized);
  onCleanup(() => narrow.removeEventListener('change', resized));
  const places = () => stagePlaces(session.names(), isNarrow());
  const member = (id: string): Member | undefined => session.members().find((one) => one.id === id);
  const watched = () => {
    const well = session.members().filter(({ isWell }) => isWell);
    return (well.find(({ role }) => role === 'leader') ?? well.find(({ role }) => role !== 'follower'))?.id ?? null;
  };
  const gaze = (id: string) => {
    const to = watched();
    return to === null ? 0 : (Math.sign(places().x(to) - places().x(id)) as -1 | 0 | 1);
  };
  const votes = (id: string) =>
    session
      .parcels()
      .some(({ kind, message }) => message.from === id && kind === 'yes' && message.type === 'voteReply');
  const says = (id: string) => {
    const one = member(id);
    if (one === undefined || !one.isWell) return '';
    return votes(id) ? 'You have my vote.' : SAYS[one.role];
  };

  return (
    <>
      <div class="scene">
        <svg viewBox={`0 0 ${places().width} ${places().height}`} aria-hidden="true">
          <g class="arcs">
            <For each={places().arcs}>{(arc) => <path d={pathOf(arc)} />}</For>
          </g>
          <path class="ground" d={`M14 ${places().ground + 3}H${places().width - 14}`} />
          <For each={session.names()}>
            {(id) => (
              <g transform={`translate(${places().x(id)} ${places().ground}) scale(${places().scale})`}>
                <Show when={member(id)}>
                  {(one) => (
                    <Sentry
                      role={one().role}
                      condition={conditionOf(one())}
                      gaze={gaze(id)}
                      heard={heardBy(session, id)}
                    />
                  )}
                </Show>
              </g>
            )}
          </For>
          <Index each={session.parcels()}>
            {(parcel) => (
              <g
                transform={`translate(${pointOn(places().arc(parcel().message.from, parcel().message.to), parcel().share)})`}
              >
                <ParcelMark kind={parcel().isLost ? 'lost' : parcel().kind} />
              </g>
            )}
          </Index>
        </svg>
        <For each={session.names()}>
          {(id) => (
            <Show when={says(id)}>
              {(text) => (
                <div
                  class="bubble"
                  style={{
                    left: `clamp(64px, ${(100 * places().x(id)) / places().width}%, 100% - 64px)`,
                    top: `${(100 * (places().ground - 128 * places().scale)) / places().height}%`,
                  }}
                >
                  {text()}
                </div>
              )}
            </Show>
          )}
        </For>
      </div>
      <div class="plates" style={{ 'grid-template-columns': `repeat(${session.names().length}, minmax(0, 1fr))` }}>
        <For each={session.names()}>
          {(id) => <Show when={member(id)}>{(one) => <Plate session={session} member={one()} />}</Show>}
        </For>
      </div>
    </>
  );
}

/** Reads session.now() so that Solid calls it again in each frame. The broker's figure then blinks when a heartbeat arrives. */
function heardBy(session: Session, id: string): number {
  session.now();
  return session.heard(id);
}

function Plate(props: { session: Session; member: Member }) {
  const pill = () => {
    const fault = props.member.faults.find((one) => one !== 'slow');
    if (fault !== undefined) return [WORDS[fault].state, fault === 'crash' ? 'bad' : 'ice'];
    return ROLES[props.member.role];
  };
  return (
    <div class="plate" data-broker={props.member.id} data-role={props.member.role} data-well={props.member.isWell}>
      <b>{props.member.id}</b>
      <span class="pill" data-tone={pill()[1]}>
        {pill()[0]}
      </span>
      <div class="patience">
        <Show when={props.member.isWell && props.member.role !== 'leader'}>
          patience{' '}
          <u aria-hidden="true">
            <i style={{ transform: `scaleX(${props.member.patience})` }} />
          </u>
        </Show>
        <Show when={props.member.isWell && props.member.role === 'leader'}>leads term {props.member.term}</Show>
      </div>
      <FaultButtons cluster={props.session} member={props.member} />
    </div>
  );
}
