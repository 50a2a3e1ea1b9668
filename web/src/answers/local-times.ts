// The brokers do not know the reader's time zone, so their texts have times in UTC. Beside the times of a page, those would mislead.
import { dayAndSecond, dayAndTime } from '../parts/format.ts';

const UTC_TIME = /(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d)?(?:\.\d+)?(?:Z| UTC)/g;

export const inLocalTime = (text: string): string =>
  text
    .replace(/(\d\d:\d\d)(?= to [\d: -]+ UTC)/, '$1 UTC')
    .replaceAll(UTC_TIME, (whole, date: string, minute: string, second: string | undefined) => {
      const ms = Date.parse(`${date}T${minute}${second ?? ''}Z`);
      return Number.isNaN(ms) ? whole : (second === undefined ? dayAndTime : dayAndSecond)(ms);
    });
