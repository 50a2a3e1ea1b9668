// Decides what the stage (the picture of the brokers, scene.tsx) shows. Elections are recorded from the statecharts of the control group,
// and replayed, by default in slow motion. At other times the stage shows the present state.
import { createEffect, createMemo, createSignal, on, onCleanup } from 'solid-js';
import type { Member } from '../control-group.ts';
import { shortDuration } from '../../../parts/format.ts';
import { isElection } from '../../../parts/elections.ts';
import { electionSteps, type Role, recordedSince, roleOf, type Step } from './election.ts';
import type { Condition, Fault, Faults } from './faults.ts';

const STEP_MS = 2_400;
/**
 * After the user has stopped the leader, the stage keeps the old roles for up to this long, so that it can replay the election from its
 * start.
 */
const EXPECT_MS = 3_000;
/** A step that comes later than this has another cause, such as a kill from outside. */
const RELATED_MS = 10_000;
const STORY_MAX = 40;

/** The entries of "Try this" (tries.ts): crash the leader; freeze it and heal it; crash a majority. */
export type Challenge = 'elected' | 'believer' | 'alone';

interface Played extends Step {
  /** The challenge that the user has completed when this step is shown. */
  readonly challenge?: Challenge | undefined;
}

export interface StoryEntry extends Step {
  /** Milliseconds since the start of this chain of events. Null for the start, such as an action of the user. */
  readonly after: number | null;
}

interface UserAction {
  readonly fault: Fault;
  readonly id: string;
  readonly at: number;
  /** True if the broker was shown as the leader. For `heal`, it must also have been frozen. */
  readonly led: boolean;
}

const ACTION_TEXT: Readonly<Record<Fault, (id: string) => string>> = {
  crash: (id) => `You crash ${id}`,
  freeze: (id) => `You freeze ${id}`,
  heal: (id) => `You heal ${id}`,
};

function sinceStart({ at }: Step, story: readonly StoryEntry[]): number | null {
  const after = Math.round(at - (story.find((entry) => entry.after === null)?.at ?? at));
  return after > 0 && after < RELATED_MS ? after : null;
}

export function createDirector(ports: {
  readonly members: () => readonly Member[];
  readonly faults: Faults;
  readonly isSlow: () => boolean;
}) {
  const { members, faults, isSlow } = ports;
  const [roles, setRoles] = createSignal<Readonly<Record<string, Role>>>({});
  const [step, setStep] = createSignal<Step | null>(null);
  /** The list "What happened", newest first. */
  const [story, setStory] = createSignal<readonly StoryEntry[]>([]);
  /** The challenges that the user has completed. */
  const [feats, setFeats] = createSignal<ReadonlySet<Challenge>>(new Set());
  /** The user's last action. */
  const [deed, setDeed] = createSignal<UserAction | null>(null);
  let queue: Played[] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;
  /** Elections up to this time have been shown. */
  let shownUntil: number | null = null;
  /** True if the quorum was lost since the last election. */
  let hadLostQuorum = false;
  /** Actions without a response yet. Elections are not shown meanwhile, because their cause is not known. */
  let pendingActions = 0;

  const condition = (id: string): Condition => faults.conditions().get(id) ?? 'well';
  const well = () => [...faults.conditions().keys()].filter((id) => condition(id) === 'well');
  const leader = () => well().find((id) => roles()[id] === 'leader') ?? null;
  /** The brokers that vote in the control group. Remembered while nobody answers. */
  const voters = createMemo<readonly string[]>((before) => members().at(-1)?.voters ?? before, []);
  const hasMajority = () => {
    const all = voters().length === 0 ? [...faults.conditions().keys()] : voters();
    return all.filter((id) => condition(id) === 'well').length > all.length / 2;
  };
  const achieve = (challenge: Challenge) => setFeats((before) => new Set([...before, challenge]));

  function apply(next: Played, after: number | null): void {
    setRoles((before) => ({ ...before, ...next.roles }));
    if (next.challenge !== undefined) achieve(next.challenge);
    setStory((before) => [{ ...next, after }, ...before].slice(0, STORY_MAX));
  }

  function play(): void {
    const next = queue.shift();
    setStep(next ?? null);
    if (next === undefined) return follow();
    apply(next, sinceStart(next, story()));
    timer = setTimeout(play, isSlow() ? STEP_MS : 0);
  }
  function enqueue(steps: readonly Played[]): void {
    queue.push(...steps);
    if (step() === null) play();
  }
  /** Called when the user acts. Steps that have not been shown yet go directly to the list of events. */
  function finish(): void {
    clearTimeout(timer);
    for (const next of queue) apply(next, sinceStart(next, story()));
    queue = [];
    setStep(null);
  }

  /** Shows the present state. Members that do not respond keep their role, because a frozen leader still believes that it leads. */
  function follow(): void {
    const last = deed();
    const isExpecting = last !== null && last.led && last.fault !== 'heal' && leader() === null && hasMajority();
    if (step() !== null || (isExpecting && Date.now() - last.at < EXPECT_MS)) return;
    setRoles((before) => ({ ...before, ...Object.fromEntries(members().map(({ id, state }) => [id, roleOf(state)])) }));
  }

  function record(): void {
    const now = members();
    if (now.length === 0 || pendingActions > 0) return;
    shownUntil ??= recordedSince(now, 0).at(-1)?.at ?? 0;
    const recorded = recordedSince(now, shownUntil);
    const won = recorded.findLast(isElection);
    const winner = now.find(({ id }) => id === won?.id);
    if (won !== undefined && winner !== undefined) {
      const cause = deed();
      const since = cause?.led === true && cause.fault !== 'heal' && cause.at > shownUntil ? cause : null;
      shownUntil = won.at;
      const all = recorded.filter(({ at }) => at <= won.at && at >= (since?.at ?? 0));
      const before = since?.id ?? leader();
      const steps = electionSteps({
        recorded: all,
        winner,
        wonAt: won.at,
        before,
        well: well(),
      });
      const challenge = hadLostQuorum ? 'alone' : since?.fault === 'crash' ? 'elected' : undefined;
      const took =
        since === null ? '' : `This was in slow motion. In reality, it took ${shortDuration(won.at - since.at)}.`;
      enqueue(
        [...steps, ...(took === '' || !isSlow() ? [] : [{ at: won.at, text: took }])].map((item) => ({
          ...item,
          challenge: item.isMajor ? challenge : undefined,
        })),
      );
      hadLostQuorum = false;
    }
    const woken = deed();
    if (woken?.fault === 'heal' && woken.led) {
      const stepDown = recordedSince(now, woken.at).find(
        ({ id, from, to }) => id === woken.id && roleOf(from) === 'leader' && roleOf(to) === 'follower',
      );
      const other = now.find(({ id, state }) => id !== woken.id && roleOf(state) === 'leader');
      if (stepDown !== undefined && other !== undefined) {
        setDeed({ ...woken, led: false });
        enqueue([
          {
            at: woken.at,
            text: `${woken.id} wakes up, and believes that it still leads. Nobody follows it.`,
            roles: { [woken.id]: 'leader' },
            says: { id: woken.id, text: 'Where were we?' },
          },
          {
            at: stepDown.at,
            text: `It hears from ${other.id}, whose term ${other.term} is newer, and steps down.`,
            isMajor: true,
            challenge: 'believer',
            roles: { [woken.id]: 'follower' },
            mail: [{ from: other.id, to: woken.id, kind: 'beat' }],
            says: { id: woken.id, text: 'Oh. Welcome, boss.' },
          },
        ]);
      }
    }
    follow();
  }
  createEffect(on(members, record));
  createEffect(() => {
    if (faults.conditions().size > 1 && !hasMajority()) hadLostQuorum = true;
  });
  onCleanup(() => clearTimeout(timer));

  async function act(id: string, fault: Fault): Promise<void> {
    finish();
    const led = roles()[id] === 'leader' && (fault !== 'heal' || condition(id) === 'frozen');
    const at = Date.now();
    pendingActions++;
    const isDone = await faults.inject(id, fault);
    pendingActions--;
    if (!isDone) return;
    setDeed({ fault, id, at, led });
    const addition = led && fault !== 'heal' ? ', the leader' : '';
    apply({ at, text: `${ACTION_TEXT[fault](id)}${addition}.`, isMajor: true }, null);
    if (fault === 'crash') setRoles((before) => ({ ...before, [id]: 'follower' }));
  }

  return { act, condition, well, leader, hasMajority, roles, step, story, feats, deed };
}

export type Director = ReturnType<typeof createDirector>;
