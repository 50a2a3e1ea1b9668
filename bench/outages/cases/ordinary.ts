// Harmless events from an ordinary week of a small shop. A model listed them without knowledge of vedette's rules.
// Do not change a case because of what vedette says about it.
import { quoted } from '../../machines/commands.ts';
import type { Host } from '../case.ts';
import { breakProgram, failsWith, faultFile, file, mountDisk, unitFile, worker } from '../scripts.ts';
import { FPM, quietSite, SHOP } from '../site.ts';
import { asAdministrator, DATABASE, POSTGRESQL, PRODUCT, PSQL } from './fresh.ts';

/** Fails unless the line succeeds within a minute. */
const waitFor = (line: string): string => `timeout 60 sh -c ${quoted(`until ${line}; do sleep 1; done`)}`;
const whileItLasts = (line: string): string =>
  `end=$(($(date +%s) + LASTS)); while [ $(date +%s) -lt $end ]; do ${line}; done`;
const property = (unit: string, name: string): string => `$(systemctl show --value -p ${name} ${unit})`;

const STAGING_PAGE = '/srv/staging/index.php';
const STAGING = `mkdir -m 755 /srv/staging
${file(STAGING_PAGE, "<?php echo 'Basket';")}
${file(
  '/etc/nginx/sites-enabled/staging',
  `server {
  listen 80; server_name staging.shop.test; root /srv/staging;
  access_log /var/log/nginx/staging.access.log; error_log /var/log/nginx/staging.error.log;
  location ~ [.]php$ { include /etc/nginx/fastcgi.conf; fastcgi_pass unix:/run/php/${FPM}.sock; }
}`,
)}
systemctl reload nginx`;
const VISIT_STAGING = "curl -s -H 'Host: staging.shop.test' 127.0.0.1/index.php";

const ARCHIVE = '/mnt/last-year';

const STOCK_LIST = '/srv/supplier/stock.csv';
const STOCK_IMPORT = `mkdir /srv/supplier
${unitFile('stock-import', ['Type=oneshot', `ExecStart=mv ${STOCK_LIST} ${SHOP}`, 'Restart=on-failure', 'RestartSec=15'])}`;
const NEWSLETTER = worker('newsletter', 'if (++$jobs == 20) { print "Sent 20 batches, exiting\\n"; exit 0 }', [
  'Restart=always',
]);

export const ordinary: readonly Host[] = [
  quietSite(
    'usual-nginx',
    { front: 'nginx', pages: { search: "if (isset($_GET['typed'])) usleep(500000);" }, setUp: STAGING },
    {
      // nginx hands its sockets to a new master process, as it does when Debian upgrades the package.
      'upgraded-in-place': `sleep $((LASTS / 2)); before=${property('nginx', 'MainPID')}; service nginx upgrade
${waitFor(`[ ${property('nginx', 'MainPID')} = $(cat /run/nginx.pid) ]`)}
[ ${property('nginx', 'MainPID')} != $before ]; systemctl is-active nginx`,
      // The search box cancels its request whenever the visitor types another letter, and nginx logs the status 499.
      'searches-cancelled': `curl -s --rate 1/s -m 0.2 "http://127.0.0.1/search.php?typed=[1-$LASTS]" || :
[ $(grep -c 'typed=.*" 499 ' /var/log/nginx/access.log) -gt $((LASTS / 2)) ]`,
      // A developer deploys a broken branch to the staging site, which has logs of its own, and reloads it until it is fixed.
      'staging-broken': `${file(STAGING_PAGE, '<?php newCheckout();')}
${whileItLasts(`${VISIT_STAGING}; sleep 4`)}
grep 'PHP Fatal error' /var/log/nginx/staging.error.log; grep '" 500 ' /var/log/nginx/staging.access.log
${file(STAGING_PAGE, "<?php echo 'Basket';")}
${waitFor(`${VISIT_STAGING} | grep Basket`)}`,
    },
  ),
  quietSite(
    'usual-apache',
    { front: 'apache' },
    {
      // A misconfigured client speaks TLS to port 80 once a second, and Apache answers each attempt with 400.
      'wrong-protocol': `curl -sk --rate 1/s "https://127.0.0.1:80/feed?try=[1-$LASTS]" || :
[ $(grep -c 'x16.x03.*" 400 ' /var/log/apache2/access.log) -gt $((LASTS / 2)) ]`,
      // The administrator limits the size of the journal, restarts journald and deletes the old entries.
      'journal-trimmed': `echo 'An old entry' | systemd-cat -t old; ${waitFor('journalctl -q -t old | grep entry')}
sleep $((LASTS / 2)); printf '%s\\n' SystemMaxUse=50M RuntimeMaxUse=50M >>/etc/systemd/journald.conf
systemctl restart systemd-journald; journalctl --rotate; sleep 3; journalctl --vacuum-time=1s
[ -z "$(journalctl -q -t old)" ]`,
      // The owner mounts last year's archive, which is full and read-only, to look up an invoice, and unmounts it again.
      'archive-mounted': `${mountDisk(ARCHIVE, 'size=8m')}; head -c 8m /dev/zero >${ARCHIVE}/invoices.tar
mount -o remount,ro ${ARCHIVE}; df ${ARCHIVE} | grep 100%; ${failsWith(`touch ${ARCHIVE}/note`, 'Read-only')}
cksum ${ARCHIVE}/invoices.tar; sleep $LASTS; umount ${ARCHIVE}`,
    },
  ),
  quietSite(
    'usual-caddy',
    {
      front: 'caddy',
      pages: { cart: PRODUCT, search: PRODUCT },
      involves: POSTGRESQL,
      setUp: `${DATABASE}\n${file(`${SHOP}/new-orders.php`, "<?php sleep(15); echo 'No new orders';")}`,
    },
    {
      // CREATE INDEX CONCURRENTLY waits for a lock until an export has ended, and blocks no other query meanwhile.
      'index-waits-its-turn': `${PSQL} -c "SELECT count(*), pg_sleep($LASTS) FROM products" &
${waitFor(`${asAdministrator('SELECT wait_event FROM pg_stat_activity')} | grep PgSleep`)}
${asAdministrator('CREATE INDEX CONCURRENTLY by_name ON products (name)')} &
${waitFor(`${asAdministrator("SELECT query FROM pg_stat_activity WHERE wait_event_type = 'Lock'")} | grep by_name`)}
wait; ${asAdministrator('SELECT indexrelid::regclass FROM pg_index WHERE indisvalid')} | grep by_name`,
      // The packer opens the order screen, which uses long polling, so each of its requests takes 15 seconds by design.
      'long-polling': whileItLasts(
        "curl -fsS -w ' %{time_total}' 127.0.0.1/new-orders.php | grep -E 'No new orders [0-9]{2}'",
      ),
    },
  ),
  quietSite(
    'usual-haproxy',
    { front: 'haproxy', involves: ['newsletter', 'stock-import'], setUp: `${NEWSLETTER.setUp}\n${STOCK_IMPORT}` },
    {
      // While a newsletter goes out, its worker exits with 0 after every 20 jobs to free memory, and systemd starts it again.
      'worker-recycled': `${breakProgram('newsletter')}; sleep $LASTS
${waitFor(`[ ${property('newsletter', 'NRestarts')} -ge 2 ]`)}; rm ${faultFile('newsletter')}
journalctl -q -u newsletter | grep 'Sent 20 batches'; ${waitFor('systemctl is-active newsletter')}`,
      // The supplier's stock list is half a minute late, so its import fails twice and succeeds on systemd's next retry.
      'import-retried': `systemctl start --no-block stock-import
${waitFor("[ $(journalctl -q -u stock-import | grep -c 'Failed with result') -ge 2 ]")}
echo '7,12' >${STOCK_LIST}; ${waitFor(`[ -e ${SHOP}/stock.csv ]`)}
${waitFor(`[ ${property('stock-import', 'ActiveState')} = inactive ]`)}`,
    },
  ),
];
