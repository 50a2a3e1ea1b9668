// Hours, rotations and who is on duty, in words for the command and the page.

interface Window {
  readonly days: readonly string[];
  readonly from: string;
  readonly to: string;
  readonly zone: string;
}

interface Listed {
  readonly name: string;
  readonly rotation?: object;
  readonly duty?: { readonly now: string; readonly untilMs: number | null; readonly next: string };
  readonly memberOf?: readonly string[];
}

const WEEK = 'mon,tue,wed,thu,fri,sat,sun';

/** `mon-fri` for three or more days in a row. */
const daysText = (days: readonly string[]): string =>
  days.length > 2 && WEEK.includes(days.join()) ? `${days[0]}-${days.at(-1)}` : days.join();

/** `mon-fri 09:00-17:00, sat (Europe/Berlin)` */
export const hoursText = (during: readonly Window[]): string =>
  during
    .map(({ days, from, to, zone }, at) => {
      const times = from === '00:00' && to === '24:00' ? '' : ` ${from}-${to}`;
      return `${daysText(days)}${times}${during[at + 1]?.zone === zone ? '' : ` (${zone})`}`;
    })
    .join(', ');

/** `ana, ben in shifts of 7d` */
export const rotationText = ({ receivers, shift }: { receivers: readonly string[]; shift: string }): string =>
  `${receivers.join(', ')} in shifts of ${shift}`;

/** `ana until mon 09:00, then ben`; '' for a receiver that is always on duty. */
export function dutyText(receiver: Listed, all: readonly Listed[], timeText: (ms: number) => string): string {
  const { name, rotation, duty, memberOf } = receiver;
  const untilMs = duty?.untilMs ?? null;
  const until = untilMs === null ? '' : ` until ${timeText(untilMs)}`;
  if (rotation !== undefined && duty !== undefined)
    return `${duty.now || 'nobody'}${until && `${until}, then ${duty.next || 'nobody'}`}`;
  if (memberOf === undefined) return duty === undefined ? '' : `${duty.now === '' ? 'off' : 'on'} duty${until}`;
  const shifts = all.flatMap((other) => (other.rotation !== undefined && other.duty?.now === name ? other.name : []));
  return shifts.length === 0 ? 'no shift now' : `on duty for ${shifts.join(', ')}`;
}
