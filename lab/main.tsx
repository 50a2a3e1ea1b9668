// The lab: a simulated cluster that visitors can break.
import { createSignal, Show } from 'solid-js';
import { render } from 'solid-js/web';
import { BareFrame } from '../web/src/frame/bare-frame.tsx';
import { Headline, Story } from '../web/src/break-it/controls.tsx';
import { narrate } from '../web/src/break-it/story.ts';
import { Inspector } from '../web/src/pages/inspector/inspector.tsx';
import { shortDuration } from '../web/src/parts/format.ts';
import { Segmented } from '../web/src/parts/segmented.tsx';
import './lab.css';
import { storyOf } from './link.ts';
import { Legend } from './parcels.tsx';
import { createSession, type Session, type Speed } from './session.ts';
import { Stage } from './stage.tsx';

const SPEEDS: readonly (readonly [Speed, string])[] = [
  ['pause', 'Pause'],
  ['slow', 'Slow motion'],
  ['full', 'Real time'],
];

function Lab() {
  const session = createSession(storyOf(location.hash));
  return (
    <BareFrame title="How three computers agree on a leader, and keep one">
      <div class="break-it">
        <section class="card stage">
          <Headline cluster={session} title="Break it" text={narrate(session.members())} />
          <Stage session={session} />
          <footer>
            <Legend kinds={['beat', 'ask', 'yes', 'no', 'row', 'lost']} />
          </footer>
          <Controls session={session} />
        </section>
        <Story cluster={session} file="lab.yaml" timeOf={({ at }) => shortDuration(at)} />
      </div>
      <Inspector source={session.source} />
    </BareFrame>
  );
}

/** Controls for the speed, and buttons to rewind or share the run. */
function Controls(props: { session: Session }) {
  const { session } = props;
  const [said, setSaid] = createSignal('');

  async function share(): Promise<void> {
    history.replaceState(null, '', session.link());
    const isCopied = await navigator.clipboard?.writeText(location.href).then(
      () => true,
      () => false,
    );
    setSaid(`The link is ${isCopied ? 'copied' : 'in the address bar'}. It repeats what you did.`);
  }

  return (
    <div class="transport">
      <Segmented label="Speed" choices={SPEEDS} chosen={session.speed()} onChoose={session.setSpeed} />
      <output>
        {shortDuration(session.now())}
        <Show when={session.speed() === 'slow'}>
          <span class="muted">, {session.slowness()} times slower</span>
        </Show>
      </output>
      <span class="muted small" role="status">
        {said()}
      </span>
      <div>
        <button type="button" title="Go back to the last event, and watch again" onClick={session.back}>
          ◂ Back
        </button>
        <button type="button" onClick={session.restart}>
          Start over
        </button>
        <button type="button" onClick={() => void share()}>
          Share
        </button>
      </div>
    </div>
  );
}

const root = document.getElementById('app');
if (root !== null) render(() => <Lab />, root);
