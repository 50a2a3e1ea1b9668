// The logo. A vedette is a mounted sentry. The sentry sleeps while the cluster is unavailable (`isAsleep` in status-corner.tsx).
import { link } from './address.ts';

export function Brand(props: { asleep: boolean; to?: string }) {
  return (
    <a class="brand" href={link(props.to ?? '/')} data-asleep={props.asleep}>
      <svg viewBox="-11 -3 22 25" aria-hidden="true">
        <path d="M-9 19V9a9 9 0 0 1 18 0v10q0 2.5 -2.5 2.5h-13q-2.5 0 -2.5 -2.5z" fill="var(--accent)" />
        <g fill="#fff">
          <ellipse cx="-3.4" cy="10.5" rx="2.7" ry="3.3" />
          <ellipse cx="3.4" cy="10.5" rx="2.7" ry="3.3" />
        </g>
        <g fill="#17202c">
          <circle cx="-2.6" cy="10.8" r="1.5" />
          <circle cx="4.2" cy="10.8" r="1.5" />
        </g>
        <g class="lids" fill="var(--accent)">
          <rect x="-7" y="6.5" width="14" height="8" />
        </g>
        <path d="M-8 5l.5 -6q7.5 -2.5 15 0l.5 6q-8 -3 -16 0z" fill="var(--cap)" />
        <path d="M-9.5 7q9.5 -6 19 0q-1 1.4 -2.6 .8q-6.9 -2.8 -13.8 0q-1.6 .6 -2.6 -.8z" fill="var(--visor)" />
      </svg>
      vedette
    </a>
  );
}
