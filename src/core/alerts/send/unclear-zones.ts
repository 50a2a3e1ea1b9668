// Time zones that JavaScript accepts, but that may not mean what their authors meant. It reads BST as Bangladesh, and ART as Egypt.
import { invalidArgument } from '../../base/errors.ts';

/** The zones that people mean by an abbreviation. */
const MEANT: ReadonlyMap<string, string> = new Map(
  Object.entries({
    BST: 'Europe/London or Asia/Dhaka',
    IST: 'Asia/Kolkata, Europe/Dublin or Asia/Jerusalem',
    'CEST MEZ MESZ': 'Europe/Berlin or Europe/Paris',
    'EST EDT': 'America/New_York or America/Panama',
    'CST CDT': 'America/Chicago, America/Mexico_City or Asia/Shanghai',
    'MST MDT': 'America/Denver or America/Phoenix',
    'PST PDT': 'America/Los_Angeles or Asia/Manila',
    'AST ADT': 'America/Halifax, America/Puerto_Rico or Asia/Riyadh',
    'NST NDT': 'America/St_Johns',
    ART: 'America/Argentina/Buenos_Aires',
    ACT: 'Australia/Canberra or America/Rio_Branco',
    ECT: 'America/Guayaquil or Europe/Paris',
    SST: 'Asia/Singapore or Pacific/Pago_Pago',
    'AET AEST AEDT': 'Australia/Sydney or Australia/Brisbane',
  }).flatMap(([names, zones]) => names.split(' ').map((name) => [name, zones] as const)),
);

/** Node.js 22 takes an offset as a zone, but a broker on Node.js 20 could not read the document. */
const OFFSET = /^(?:UTC|GMT)?[+-](?!0$)\d/i;

export function adviceAboutZone(zone: string): string | undefined {
  if (OFFSET.test(zone)) return 'write Europe/Berlin or the like, because an offset does not follow summer time';
  const meant = MEANT.get(zone.toUpperCase());
  return meant && `write ${meant}`;
}

const problemOf = (zone: string, field: string): string =>
  `${field} ${JSON.stringify(zone)} can mean several time zones`;

/** @param stored the zone of the document that is replaced, which stays allowed. @throws VedetteError INVALID_ARGUMENT */
export function refuseUnclearZone(zone: string | undefined, stored: string | undefined, field: string): void {
  if (zone === undefined || zone === stored) return;
  const advice = adviceAboutZone(zone);
  if (advice !== undefined) throw invalidArgument(field, `${problemOf(zone, field)}: ${advice}`);
}

/** @param zone a valid one. */
export function zoneWarnings(zone: string | undefined, field: string): string[] {
  if (zone === undefined) return [];
  const advice = adviceAboutZone(zone);
  if (advice !== undefined) {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: zone }).resolvedOptions();
    return [`${problemOf(zone, field)}, and is taken for ${timeZone}: ${advice}`];
  }
  const named = `${field} ${JSON.stringify(zone)}`;
  if (/^GMT$/i.test(zone)) return [`${named} has no summer time: write Europe/London for Britain, or else UTC`];
  const [, sign, hours] = /^Etc\/GMT([+-])([1-9]\d?)$/i.exec(zone) ?? [];
  if (sign === undefined) return [];
  const offset = `${hours} ${hours === '1' ? 'hour' : 'hours'} ${sign === '+' ? 'behind' : 'ahead of'} UTC`;
  return [`${named} is ${offset}, because these names reverse the sign: prefer a city, such as Europe/Berlin`];
}
