// Advances the simulation with each animation frame, usually in slow motion, and provides its state to the stage and the inspector.
import { batch, createSignal, onCleanup } from 'solid-js';
import chart from 'virtual:raft-chart';
import { type ActKind, createLab, type Lab } from '../scenarios/engine/sim/lab.ts';
import { createRecorder, type Recorder } from '../src/actors/base/inspector/recorder.ts';
import type { Inspector } from '../src/streams/charts/inspector.ts';
import { fresh } from '../web/src/answers/answer.ts';
import { type Change, eventsOf, type StoryEvent, type Wish } from '../web/src/break-it/story.ts';
import { tracksOf } from '../web/src/pages/inspector/recording-source.ts';
import type { Fault, Message, Source } from '../web/src/pages/inspector/source.ts';
import { processOf, type Track } from '../web/src/pages/inspector/track.ts';
import { linkOf, type Story } from './link.ts';
import { createMail } from './mail.ts';
import { FAULTS, NORMAL_PACE, type Member, membersOf, paceOf } from './members.ts';

export type Speed = 'pause' | 'slow' | 'full';

/** The inspector and the list of events need not be updated in each frame. */
const SHOWN_EVERY_MS = 120;
/** The most time that one frame counts for, so that the simulation does not jump ahead after the page was hidden. */
const FRAME_MAX_MS = 100;
/** The pace changes gently, over about this time. */
const PACE_CHANGES_MS = 400;
const BEFORE_EVENT_MS = 40;
/** back() skips events that are more recent than this, so that repeated clicks go further back. */
const RECENT_MS = 90;

/** The events so far, with their times since the cluster was started. */
function labEvents(lab: Lab, transitions: readonly Change[]): StoryEvent[] {
  const acts = lab.acts().map(({ atMs, kind, member }) => ({ at: atMs, kind, id: lab.names[member] ?? '' }));
  const changes = transitions.map((change) => ({ ...change, id: processOf(change.id), at: change.at - lab.epoch }));
  return eventsOf(
    acts.filter(({ at }) => at <= lab.now()),
    changes,
  );
}

const labFaults = (lab: Lab): Fault[] =>
  lab.faults(lab.now()).map(({ kind, member, atMs, toMs }) => ({
    kind,
    on: [lab.names[member] ?? ''],
    from: lab.epoch + atMs,
    to: lab.epoch + toMs,
  }));

export function createSession(story: Story) {
  const [speed, setSpeed] = createSignal<Speed>('slow');
  /** The time of the simulation, in ms. */
  const [now, setNow] = createSignal(0);
  /** The factor by which the simulation is slower than real time. */
  const [slowness, setSlowness] = createSignal(0);
  const [members, setMembers] = createSignal<readonly Member[]>([]);
  const [shownAt, setShownAt] = createSignal(0);
  const [events, setEvents] = createSignal<readonly StoryEvent[]>([]);
  const [tracks, setTracks] = createSignal<ReadonlyMap<string, Track>>(new Map());
  const [messages, setMessages] = createSignal<readonly Message[]>([]);
  const [faults, setFaults] = createSignal<readonly Fault[]>([]);
  const [problem, setProblem] = createSignal<string | null>(null);
  let lab: Lab;
  let recorder: Recorder;
  let inspector: Inspector | null = null;
  let mail = createMail(() => null);
  let pace = NORMAL_PACE;

  const leader = (): string | null => members().find((member) => member.role === 'leader' && member.isWell)?.id ?? null;

  function begin(next: Story, toMs: number): void {
    const own = createRecorder();
    mail = createMail(leader);
    recorder = {
      ...own,
      watch(watched) {
        inspector = watched;
        own.watch(watched);
      },
      sent: mail.sent,
      message(message) {
        mail.ended(message);
        own.message(message);
      },
    };
    lab = createLab({ ...next, recorder });
    setProblem(null);
    advance(toMs);
    show();
  }

  function advance(ms: number): void {
    try {
      lab.advance(ms);
    } catch (error) {
      setSpeed('pause');
      setProblem(`The simulation has stopped: ${error instanceof Error ? error.message : String(error)}`);
    }
  }

  function showStage(): void {
    batch(() => {
      setNow(lab.now());
      if (inspector !== null) setMembers(membersOf(lab, inspector, mail.heardAt));
    });
  }

  function show(): void {
    const recording = recorder.recording('The lab');
    batch(() => {
      showStage();
      setShownAt(lab.now());
      setTracks(tracksOf(recording));
      setMessages(recording.messages);
      setFaults(labFaults(lab));
      setEvents(labEvents(lab, recording.transitions));
    });
  }

  let last = performance.now();
  let lastShow = last;
  function frame(time: number): void {
    const elapsed = Math.min(FRAME_MAX_MS, Math.max(0, time - last));
    last = time;
    if (speed() !== 'pause') {
      const targetPace = speed() === 'full' ? 1 : paceOf(members(), mail.isVoting());
      pace += (targetPace - pace) * Math.min(1, elapsed / PACE_CHANGES_MS);
      setSlowness(Math.round(1 / pace));
      advance(elapsed * pace);
      if (time - lastShow > SHOWN_EVERY_MS) {
        lastShow = time;
        show();
      } else showStage();
    }
    next = requestAnimationFrame(frame);
  }
  begin(story, 0);
  let next = requestAnimationFrame(frame);
  onCleanup(() => cancelAnimationFrame(next));

  const source: Source = {
    isLive: true,
    title: 'Inside the brokers',
    windowMs: 1_500,
    tracks,
    messages,
    faults,
    answer: () => fresh(null),
    problem,
    get began() {
      return lab.epoch;
    },
    span: () => [lab.epoch, lab.epoch + shownAt()],
    chart: async () => chart,
    context: async (id) => (inspector?.machine(id)?.context ?? null) as Readonly<Record<string, unknown>> | null,
  };

  return {
    source,
    speed,
    setSpeed,
    slowness,
    now,
    members,
    offered: () => FAULTS,
    events,
    names: () => lab.names,
    /** Messages under way, and those that were lost just now. */
    parcels: () => mail.parcels(lab.epoch + now()),
    heard: (id: string) => mail.heard(id),
    act(...wishes: Wish[]): void {
      for (const { kind, id } of wishes) lab.act(kind as ActKind, (lab.names as readonly string[]).indexOf(id));
      if (speed() === 'pause') setSpeed('slow');
      show();
    },
    /** Rewinds to just before the last event, and replays from there. */
    back(): void {
      const before = events().find(({ at }) => at < lab.now() - RECENT_MS)?.at ?? 0;
      begin({ seed: story.seed, acts: lab.acts() }, Math.max(0, before - BEFORE_EVENT_MS));
    },
    /** Starts again with a new cluster. */
    restart(): void {
      begin({ seed: story.seed, acts: [] }, 0);
      setSpeed('slow');
    },
    link: () => linkOf({ seed: story.seed, acts: lab.acts() }),
    save: () => lab.save(),
  };
}

export type Session = ReturnType<typeof createSession>;
