// A status page as HTML, and its badge. The page loads nothing else, and its links are relative, so it works under any path.
import { lengthText } from '../../../core/features/checks/history-words.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { uptimeText } from '../../../core/base/text/rounding.ts';
import type { Note } from '../../../core/features/status-pages/status-page.ts';
import { ageText, DAY_MS } from '../../../core/base/text/units.ts';
import type { PublicStatus } from './public-status.ts';
import { SCRIPT } from './script.ts';
import { STYLE } from './style.ts';

type Check = PublicStatus['checks'][number];

const LOOKS = {
  up: { word: 'Operational', headline: 'All systems operational', color: '#15803d', sign: 'M7.5 12.5l3 3 6-7' },
  partial: { word: 'Partial outage', headline: 'Some systems are down', color: '#b45309', sign: 'M12 7v6m0 4v0' },
  down: { word: 'Down', headline: 'All systems are down', color: '#dc2626', sign: 'M8.5 8.5l7 7m0-7l-7 7' },
  unknown: { word: 'Unknown', headline: 'The state of some systems is unknown', color: '#64748b', sign: 'M8 12h8' },
} as const;
/** A day with less is red, and not amber. */
const BAD_SHARE = 0.95;
/** With less known time, a figure says how much is known. */
const WHOLE_SHARE = 0.98;

const escape = (text: string): string => text.replaceAll(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
const dayText = (ms: Millis): string => new Date(ms).toUTCString().slice(5, 16).replace(/^0/, '');
const clockText = (ms: Millis): string => new Date(ms).toISOString().slice(11, 16);
const timeText = (ms: Millis): string => `${dayText(ms)}, ${clockText(ms)}`;

/** The script replaces the text (script.ts). */
const drawTime = (ms: Millis): string => `<time datetime="${new Date(ms).toISOString()}">${timeText(ms)} UTC</time>`;

function drawSpan({ startMs, endMs }: Pick<Note, 'startMs' | 'endMs'>): string {
  if (endMs === null) return `From ${drawTime(startMs)}`;
  const end = dayText(startMs) === dayText(endMs) ? clockText(endMs) : timeText(endMs);
  return `<time datetime="${new Date(startMs).toISOString()}" data-end="${new Date(endMs).toISOString()}">${timeText(startMs)} – ${end} UTC</time>`;
}

const iconOf = (state: PublicStatus['state']): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24" aria-hidden="true"><circle cx="12" cy="12" r="12" fill="${LOOKS[state].color}"/><path d="${LOOKS[state].sign}" fill="none" stroke="#fff" stroke-width="2.2" stroke-linecap="round" stroke-linejoin="round"/></svg>`;

const frame = (title: string, state: PublicStatus['state'], body: string): string => `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escape(title)}</title>
<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(iconOf(state))}"><style>${STYLE}</style></head>
<body><main id="status"><h1 dir="auto">${escape(title)}</h1>${body}</main><script>${SCRIPT}</script></body></html>`;

function drawDay({ up, known }: Check['days'][number], dayMs: Millis): string {
  if (up === null) return `<i title="${dayText(dayMs)}: no data"></i>`;
  const tone = up < BAD_SHARE ? 'down' : up < 1 ? 'partial' : known < 0.5 ? 'up faint' : 'up';
  const part = known < WHOLE_SHARE ? `, with data for ${uptimeText(known)} of the day` : '';
  return `<i class="${tone}" title="${dayText(dayMs)}: ${escape(`${uptimeText(up)} up${part}`)}"></i>`;
}

function drawCheck({ name, state, up, known, days }: Check, { startMs, stale, updatedMs }: PublicStatus): string {
  const word = state === 'paused' ? 'Paused' : LOOKS[state].word;
  const part = known < WHOLE_SHARE ? ` in ${ageText(known * (updatedMs - startMs))} of data` : '';
  return `<li><div class="line"><h3 dir="auto">${escape(name)}</h3>
<span class="state ${stale ? '' : state}">${stale ? `Was ${word.toLowerCase()}` : word}</span></div>
<div class="days" aria-hidden="true">${days.map((day, at) => drawDay(day, startMs + at * DAY_MS)).join('')}</div>
<div class="line small"><span>${days.length} days ago</span><span>${up === null ? 'No data' : `<b>${escape(uptimeText(up))}</b> up${part}`}</span><span>Today</span></div></li>`;
}

const drawEvent = (tone: string, headline: string, span: Pick<Note, 'startMs' | 'endMs'>, text = ''): string =>
  `<li class="${tone}"><h3>${escape(headline)}</h3><p class="small">${drawSpan(span)}</p>${text && `<p class="text" dir="auto">${escape(text)}</p>`}</li>`;

const isOver = ({ endMs }: Note, now: Millis): boolean => endMs !== null && endMs <= now;

function drawNote(note: Note, now: Millis): string {
  if (note.kind === 'incident')
    return drawEvent('partial', isOver(note, now) ? 'Incident resolved' : 'Incident', note, note.text);
  const phase = isOver(note, now) ? 'completed' : note.startMs > now ? 'planned' : 'in progress';
  return drawEvent('work', `Maintenance ${phase}`, note, note.text);
}

function drawHistory({ outages, moreOutages, notes, complete }: PublicStatus, now: Millis): string {
  const events = [
    ...outages.map((outage) => {
      const headline = `${outage.name} ${outage.endMs === null ? 'has been' : 'was'} down for ${lengthText(outage.downMs)}`;
      return { ...outage, html: drawEvent('down', headline, outage) };
    }),
    ...notes.filter((note) => isOver(note, now)).map((note) => ({ ...note, html: drawNote(note, now) })),
  ].sort((a, b) => b.startMs - a.startMs);
  const remark = !complete
    ? 'Some of the history is not available now.'
    : moreOutages
      ? `These are the last ${outages.length} outages.`
      : outages.length === 0
        ? 'No outages were recorded.'
        : '';
  return `<h2>History</h2><ul class="events">${events.map(({ html }) => html).join('')}</ul><p class="small">${remark}</p>`;
}

export function drawPage(status: PublicStatus, name: string, now: Millis): string {
  const { stale, updatedMs } = status;
  const current = status.notes.filter((note) => !isOver(note, now));
  const hasBegun = (wanted: Note['kind']) => current.some(({ kind, startMs }) => kind === wanted && startMs <= now);
  // People may know of an incident that no check sees.
  const isReported = status.state === 'up' && hasBegun('incident');
  const state = isReported ? 'partial' : status.state;
  function headline(): string {
    if (stale) return 'This page is out of date';
    if (isReported) return 'There is an open incident';
    if (state === 'down' || state === 'partial') return LOOKS[state].headline;
    if (hasBegun('maintenance')) return 'Under maintenance';
    const hasPaused = status.checks.some((check) => check.state === 'paused');
    return state === 'up' && hasPaused ? 'All monitored systems operational' : LOOKS[state].headline;
  }
  return frame(
    status.title,
    state,
    `<header class="${state}">${iconOf(state)}<div><h2>${headline()}</h2>
<p class="small">Updated ${stale ? `${ageText(now - updatedMs)} ago, on ` : ''}${drawTime(updatedMs)}</p></div></header>
<ul class="notes">${current.map((note) => drawNote(note, now)).join('')}</ul>
<ul class="checks">${status.checks.map((check) => drawCheck(check, status)).join('')}</ul>
<p class="legend small"><span><i class="up"></i>Up</span><span><i class="partial"></i>Short outage</span><span><i class="down"></i>Long outage</span><span><i></i>No data</span></p>
${drawHistory(status, now)}
<footer class="small"><span id="zone">Days and times are in UTC.</span><a id="json" href="${escape(name)}/status.json">JSON</a><a id="badge" href="${escape(name)}/badge.svg">Badge</a></footer>`,
  );
}

export const drawMessage = (message: string): string => frame('Status', 'unknown', `<p>Sorry, ${escape(message)}.</p>`);

export function drawBadge({ state }: PublicStatus): string {
  const [word, { color }] = [LOOKS[state].word.toLowerCase(), LOOKS[state]];
  const width = 20 + word.length * 6;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${46 + width}" height="20" role="img"><title>status: ${word}</title>
<rect width="${46 + width}" height="20" rx="3" fill="${color}"/><path d="M3 0h43v20H3q-3 0-3-3V3q0-3 3-3" fill="#444"/>
<g fill="#fff" font-family="Verdana,DejaVu Sans,sans-serif" font-size="11" text-anchor="middle"><text x="23" y="14">status</text><text x="${46 + width / 2}" y="14">${word}</text></g></svg>`;
}
