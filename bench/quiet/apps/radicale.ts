// Radicale behind nginx. A calendar program asks without a password first, and so gets 401 before each answer.
import { file } from '../../outages/scripts.ts';
import { type App, PASSWORD, USER } from '../app.ts';
import { fetches, nginxProxy, urlOf, waitFor } from '../scripts.ts';

const url = urlOf('radicale', 'nginx');
const calendar = `--anyauth -u ${USER}:${PASSWORD} ${url}/${USER}/meetings/`;
const STORE = '/var/lib/radicale/collections';

const SETTINGS = `[auth]
type = htpasswd
htpasswd_filename = /etc/radicale/users
htpasswd_encryption = bcrypt`;
const EVENT = String.raw`BEGIN:VCALENDAR\nVERSION:2.0\nBEGIN:VEVENT\nUID:review\nDTSTART:20270104T100000Z\nSUMMARY:Review %s\nEND:VEVENT\nEND:VCALENDAR\n`;

export const radicale: App = {
  name: 'radicale',
  parts: ['nginx'],
  packages: ['radicale', 'apache2-utils', 'python3-bcrypt'],
  home: `${url}/`,
  setUp: `${file('/etc/radicale/config', SETTINGS)}
htpasswd -cbB /etc/radicale/users ${USER} ${PASSWORD}
chown -R radicale:radicale ${STORE}
systemctl enable --quiet --now radicale
${nginxProxy('radicale', 5232)}
${waitFor(url)}
curl -fsS -X MKCALENDAR ${calendar}`,
  client: `curl -fsS --max-time 20 -X PUT --data-binary "$(printf '${EVENT}' $(date +%s))" -H 'Content-Type: text/calendar' ${calendar}review.ics
${fetches(`-X PROPFIND -H 'Depth: 1' ${calendar}`, 'review.ics')}`,
  deploy: 'systemctl restart radicale',
  fault: {
    what: 'a restore has given its files to root',
    cause: `chown -R root:root ${STORE}`,
    mend: `chown -R radicale:radicale ${STORE}`,
  },
};
