// Draws a broker as a sentry that shows its Raft state: the leader has a crown, candidates raise a hand, followers look at the leader.
import { createEffect, on } from 'solid-js';
import type { Member, Role } from './story.ts';

type Condition = 'well' | 'unknown' | 'crashed' | 'frozen';

export const conditionOf = ({ faults, isWell }: Member): Condition =>
  faults.includes('crash') ? 'crashed' : faults.includes('pause') ? 'frozen' : isWell ? 'well' : 'unknown';

const wantsMotion = (): boolean => !matchMedia('(prefers-reduced-motion: reduce)').matches;

const MOUTHS = {
  smile: 'M-8 -44q8 7 16 0',
  grin: 'M-10 -45q10 11 20 0',
  flat: 'M-6 -42h12',
  open: 'M-3.5 -42a3.5 4 0 1 0 7 0a3.5 4 0 1 0 -7 0',
};

export interface SentryProps {
  readonly role: Role;
  readonly condition: Condition;
  /** The direction in which it looks: left, straight ahead, or right. */
  readonly gaze: -1 | 0 | 1;
  /** Changes when a heartbeat arrives. */
  readonly heard: number;
}

export function Sentry(props: SentryProps) {
  let eyes!: SVGGElement;
  const isCandidate = () => props.role === 'candidate' || props.role === 'preCandidate';
  const mouth = () => {
    if (props.condition !== 'well') return MOUTHS.flat;
    if (props.role === 'leader') return MOUTHS.grin;
    return isCandidate() ? MOUTHS.open : MOUTHS.smile;
  };
  createEffect(
    on(
      () => props.heard,
      () => {
        if (wantsMotion()) eyes.animate({ transform: ['scaleY(1)', 'scaleY(0.1)', 'scaleY(1)'] }, 180);
      },
      { defer: true },
    ),
  );
  return (
    <g class="sentry" data-role={props.role} data-condition={props.condition} data-hand={isCandidate() ? 'up' : 'down'}>
      <g class="tilt">
        <g class="boots">
          <rect x="-24" y="-9" width="19" height="12" rx="5" />
          <rect x="5" y="-9" width="19" height="12" rx="5" />
        </g>
        <path class="arm" d="M-28 -42q-14 10 -14 26" />
        <path class="arm right" d="M28 -42q14 10 14 26" />
        <path class="body" d="M-33 -12V-62a33 33 0 0 1 66 0V-12q0 8 -8 8H-25q-8 0 -8 -8z" />
        <path class="belt" d="M-33 -24H33" />
        <rect class="buckle" x="-6" y="-30" width="12" height="12" rx="2.5" />
        <g class="eyes" ref={eyes}>
          <ellipse cx="-12" cy="-63" rx="9" ry="11" fill="#fff" />
          <ellipse cx="12" cy="-63" rx="9" ry="11" fill="#fff" />
          <g class="pupils" style={{ transform: `translateX(${4.4 * props.gaze}px)` }}>
            <circle cx="-12" cy="-63" r="4.8" />
            <circle cx="12" cy="-63" r="4.8" />
          </g>
        </g>
        <path class="crosses" d="M-17 -68l10 10m0 -10l-10 10M7 -68l10 10m0 -10l-10 10" />
        <path class="mouth" d={mouth()} />
        <g class="cap">
          <path d="M-28 -80l2 -21q26 -9 52 0l2 21q-28 -9 -56 0z" fill="var(--cap)" />
          <path d="M-32 -75q32 -20 64 0q-4 4 -9 2q-23 -9 -46 0q-5 2 -9 -2z" fill="var(--visor)" />
          <circle cx="0" cy="-96" r="4" fill="var(--lead)" />
        </g>
        <path class="crown" d="M-23 -84l-5 -27l15 11l13 -18l13 18l15 -11l-5 27q-23 -9 -46 0z" />
      </g>
      <g class="ice">
        <rect x="-50" y="-122" width="100" height="126" rx="12" />
        <path d="M-40 -92l20 -20M-40 -74l11 -11M28 -8l14 -14" />
      </g>
    </g>
  );
}
