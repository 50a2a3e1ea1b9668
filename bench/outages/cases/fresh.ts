// Everyday outages of a small shop, and harmless events that look like outages. A model listed them without knowledge of vedette's rules.
// The comment of each outage gives its true cause. Do not change a case because of what vedette says about it.
import type { Host } from '../case.ts';
import { failsWith, file, mountDisk, startUnit } from '../scripts.ts';
import { deploy, FPM, onlyCart, quietSite, SHOP, siteOutage } from '../site.ts';

const everyPage = (result: string): RegExp => new RegExp(`^/ ${result} /cart.php ${result} /search.php ${result}$`);

export const POSTGRESQL: readonly string[] = ['postgresql', 'postgresql@15-main', 'postgres', 'psql'];
export const PSQL = 'psql postgresql://shop:secret@127.0.0.1/shop';
export const asAdministrator = (statements: string): string => `runuser -u postgres -- psql shop -c "${statements}"`;
export const DATABASE = `runuser -u postgres -- createdb shop
${asAdministrator(`CREATE ROLE shop LOGIN PASSWORD 'secret';
CREATE TABLE products (id integer PRIMARY KEY, name text);
INSERT INTO products SELECT id, 'Product ' || id FROM generate_series(1, 500) id;
CREATE VIEW catalog AS SELECT name FROM products;
GRANT ALL ON products, catalog TO shop`)}`;
const query = (statement: string): string => `$database = new PDO('pgsql:host=127.0.0.1;dbname=shop', 'shop', 'secret');
$rows = $database->query('${statement}')->fetchAll();`;
export const PRODUCT = query('SELECT name FROM products WHERE id = 7');

const REDIS = "$redis = new Redis(); $redis->connect('127.0.0.1', 6379, 2);";
const SESSION = `${REDIS} $redis->setEx('session:7', 600, 'guest');`;

const NGINX_SITE = '/etc/nginx/sites-available/default';
const limitRequests = (rate: string): string =>
  `${file(
    '/etc/nginx/conf.d/limits.conf',
    `limit_req_zone $binary_remote_addr zone=visitors:1m rate=${rate};
limit_req zone=visitors burst=10 nodelay;
limit_req_status 429;`,
  )}
nginx -t
systemctl reload nginx`;

const removeExtension = (name: string): string => `dpkg --remove php-${name} php8.2-${name}
systemctl restart ${FPM}`;

const setBackend = (server: string, state: string): string =>
  `php -r '$admin = stream_socket_client("unix:///run/haproxy/admin.sock");
fwrite($admin, "set server php/${server} state ${state}\\n");
exit(trim(stream_get_contents($admin)) === "" ? 0 : 1);'`;

// A deploy of the cart reads the column `discount`, but nobody has run its migration.
const migrationForgotten: Host = siteOutage(
  'migration-forgotten',
  { front: 'caddy', pages: { index: PRODUCT, cart: PRODUCT }, involves: POSTGRESQL, setUp: DATABASE },
  {
    kind: 'refuses',
    cause: deploy('cart', query('SELECT name, discount FROM products WHERE id = 7')),
    symptom: onlyCart('500'),
  },
);

// The administrator drops and creates the view `catalog`, which loses its grants. The search may no longer read it.
const grantLost: Host = siteOutage(
  'grant-lost',
  {
    front: 'nginx',
    pages: { index: PRODUCT, search: query('SELECT name FROM catalog LIMIT 20') },
    involves: POSTGRESQL,
    setUp: DATABASE,
  },
  {
    kind: 'refuses',
    cause: asAdministrator('DROP VIEW catalog; CREATE VIEW catalog AS SELECT id, name FROM products'),
    symptom: /^\/ 200 \/cart.php 200 \/search.php 500$/,
  },
);

// nginx is reloaded with a valid configuration that names the socket of PHP 8.3. The host has PHP 8.2.
const wrongSocket: Host = siteOutage(
  'wrong-socket',
  { front: 'nginx' },
  {
    kind: 'refuses',
    cause: `sed -i s/php8.2/php8.3/ ${NGINX_SITE}; nginx -t; systemctl reload nginx`,
    symptom: everyPage('502'),
  },
);

// A cleanup removes the package php8.2-redis, which the cart needs.
const extensionRemoved: Host = siteOutage(
  'extension-removed',
  { front: 'apache', pages: { cart: SESSION }, involves: ['redis-server', 'php-redis', 'php8.2-redis'] },
  { kind: 'refuses', cause: removeExtension('redis'), symptom: onlyCart('500') },
);

// Redis is restarted with `requirepass`, and the shop has no password.
const cacheWantsPassword: Host = siteOutage(
  'cache-wants-password',
  { front: 'haproxy', pages: { index: SESSION, cart: SESSION, search: SESSION }, involves: ['redis-server'] },
  {
    kind: 'refuses',
    cause: "echo 'requirepass hardened' >>/etc/redis/redis.conf; systemctl restart redis-server",
    symptom: everyPage('500'),
  },
);

const BASKETS = '/srv/baskets';

// The disk with the baskets becomes read-only, as it does after an error of its file system.
const diskReadOnly: Host = siteOutage(
  'disk-turns-read-only',
  {
    front: 'apache',
    pages: { cart: `if (!file_put_contents('${BASKETS}/7.json', '[7]')) http_response_code(500);` },
    setUp: mountDisk(BASKETS, 'size=16m'),
  },
  {
    kind: 'refuses',
    // The remount fails while a page has its file open.
    cause: `mount -o remount,ro ${BASKETS} || mount -o remount,ro ${BASKETS}`,
    symptom: onlyCart('500'),
  },
);

const SLOW_PAGE = 'usleep(1200000);';

// PHP-FPM is reloaded with one worker, to save memory. The shop needs two, so the queue grows.
const poolTooSmall: Host = siteOutage(
  'pool-too-small',
  { front: 'nginx', pages: { index: SLOW_PAGE, cart: SLOW_PAGE, search: SLOW_PAGE } },
  {
    kind: 'stuck',
    cause: `sed -i 's/^pm = .*/pm = ondemand/; s/^pm.max_children = .*/pm.max_children = 1/' /etc/php/8.2/fpm/pool.d/www.conf
systemctl reload ${FPM}`,
    symptom: /no answer/,
  },
);

// nginx is reloaded with a limit of 10 requests a minute, where 10 a second were meant. The visitors share an address, as behind a CDN.
const rateLimitTooLow: Host = siteOutage(
  'rate-limit-too-low',
  { front: 'nginx' },
  { kind: 'refuses', cause: limitRequests('10r/m'), symptom: /cart.php 429/ },
);

// A deploy copies the mode 700 of its temporary directory to the document root, so Apache may not enter it.
const rootForbidden: Host = siteOutage(
  'root-forbidden',
  { front: 'apache' },
  {
    kind: 'refuses',
    cause: `release=$(mktemp -d); cp ${SHOP}/*.php $release; cp -a $release/. ${SHOP}`,
    symptom: everyPage('403'),
  },
);

const STOREFRONT = `<?php
if (!getenv('PAYMENT_KEY')) throw new RuntimeException('PAYMENT_KEY is not set');
$server = stream_socket_server('tcp://127.0.0.1:8000');
echo "listening on port 8000\\n";
while ($client = stream_socket_accept($server, -1)) {
  stream_get_line($client, 8192, "\\r\\n\\r\\n");
  @fwrite($client, "HTTP/1.0 200 OK\\r\\nContent-Length: 6\\r\\n\\r\\nBasket");
  fclose($client);
}`;

// Somebody adds a variable to the environment file with `>` instead of `>>`. The application lacks `PAYMENT_KEY`, and cannot start.
const environmentOverwritten: Host = siteOutage(
  'environment-overwritten',
  {
    front: 'caddy',
    involves: ['storefront'],
    setUp: `${file('/srv/storefront.php', STOREFRONT)}
echo PAYMENT_KEY=example >/etc/storefront.env
${startUnit('storefront', ['ExecStart=php /srv/storefront.php', 'EnvironmentFile=/etc/storefront.env', 'Restart=on-failure'])}
${file('/etc/caddy/Caddyfile', ':80 {\nlog\nreverse_proxy 127.0.0.1:8000\n}')}
systemctl reload caddy`,
  },
  {
    kind: 'dead',
    cause: 'echo CURRENCY=EUR >/etc/storefront.env; systemctl restart storefront',
    symptom: everyPage('502'),
  },
);

// Apache starts while nginx is stopped for maintenance, and takes port 80. nginx cannot start, and visitors get Debian's default page.
const portTaken: Host = siteOutage(
  'port-taken',
  { front: 'nginx', involves: ['apache2'] },
  {
    kind: 'dead',
    cause: `systemctl stop nginx; systemctl start apache2; ${failsWith('systemctl start nginx', 'failed')}`,
    symptom: /^\/ 200 \/cart.php 404 \/search.php 404$/,
  },
);
/** Both servers start at the boot, and either may get the port. */
const ONLY_NGINX = 'systemctl stop apache2; systemctl reset-failed; systemctl restart nginx';

// A rolling deploy puts each backend of HAProxy into maintenance, and never makes it ready again.
const leftInMaintenance: Host = siteOutage(
  'left-in-maintenance',
  { front: 'haproxy' },
  {
    kind: 'refuses',
    cause: ['blue', 'green']
      .map((color) => `${setBackend(color, 'maint')}; systemctl restart shop-${color}`)
      .join('\n'),
    symptom: everyPage('503'),
  },
);

/** Sends so many requests a second while the event lasts. Fails unless some get the status. */
const pester = (rate: number, path: string, status: number, flags = ''): string =>
  `curl -s ${flags} --rate ${rate}/s -w '\\n%{http_code}\\n' "http://127.0.0.1/${path.replace('*', `[1-$((${rate} * LASTS))]`)}" |
grep -cx ${status}`;

const ADMIN_AREA = `mkdir ${SHOP}/admin
htpasswd -bc /etc/apache2/admins admin secret
${file(
  '/etc/apache2/conf-enabled/admin.conf',
  '<Location /admin>\nAuthType Basic\nAuthName admin\nAuthUserFile /etc/apache2/admins\nRequire valid-user\n</Location>',
)}
systemctl reload apache2`;
const CACHED_PRODUCT = `${REDIS}
$key = 'product:' . rand(1, 50);
if (!$redis->get($key)) {
  ${PRODUCT}
  $redis->set($key, $rows[0]['name']);
}`;

const HARMLESS: readonly Host[] = [
  quietSite(
    'sound-nginx',
    { front: 'nginx', setUp: limitRequests('3r/s') },
    {
      // nginx logs an error for each script that does not exist.
      scanner: pester(1, 'wp-content/plugins/*/shell.php', 404, '--interface 127.0.0.2'),
      'bot-throttled': pester(6, 'search.php?page=*', 429, '--interface 127.0.0.3'),
      'unused-extension-removed': `sleep $((LASTS / 2)); ${removeExtension('pgsql')}`,
    },
  ),
  quietSite(
    'sound-apache',
    { front: 'apache', setUp: ADMIN_AREA },
    {
      'password-guesses': pester(2, 'admin/?try=*', 401, '--user admin:guess'),
      'deploy-with-warnings': `${deploy('cart', "$coupon = $_GET['coupon'];")}
sleep 15; grep 'Undefined array key' /var/log/apache2/error.log`,
    },
  ),
  quietSite(
    'sound-haproxy',
    {
      front: 'haproxy',
      pages: { index: CACHED_PRODUCT, cart: CACHED_PRODUCT, search: CACHED_PRODUCT },
      involves: [...POSTGRESQL, 'redis-server'],
      setUp: DATABASE,
    },
    {
      'one-backend-serviced': `${setBackend('blue', 'maint')}; sleep 2; systemctl stop shop-blue; sleep $LASTS
systemctl start shop-blue; sleep 2; ${setBackend('blue', 'ready')}`,
      'cache-flushed': 'redis-cli flushall | grep OK',
      // The import skips the rows that exist. PostgreSQL logs an error for each.
      'import-repeated': `for id in $(seq 300); do echo "INSERT INTO products VALUES ($id, 'Product');"; sleep 0.2; done |
${PSQL} 2>&1 | grep -c 'duplicate key'`,
    },
  ),
];

export const fresh: readonly Host[] = [
  migrationForgotten,
  grantLost,
  wrongSocket,
  extensionRemoved,
  cacheWantsPassword,
  diskReadOnly,
  poolTooSmall,
  rateLimitTooLow,
  rootForbidden,
  environmentOverwritten,
  { ...portTaken, prepare: `${ONLY_NGINX}\n${portTaken.prepare}` },
  leftInMaintenance,
  ...HARMLESS,
];
