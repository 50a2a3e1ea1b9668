// Chains of nginx, an application and MariaDB, each on another host. One link fails, and the message must name it. All chains share the three
// hosts, and every application also holds a long poll, so there are many wrong causes to choose from.
//
// Five chains each get a locked table, a frozen server, a frozen application, or dropped packets. A message names a culprit if its
// `waitsFor` ends there, or if it has no waits and is about the culprit's port.
import type { Host, Outage } from '../case.ts';
import { background, file, get, NO_ANSWER, signalUnit, startUnit } from '../scripts.ts';
import { asAdmin, mariadb, mariadbServer } from './mariadb.ts';
import { nginxServer } from './nginx.ts';

const PROXY = 'chain-proxy';
const APP = 'chain-app';
const DB = 'chain-db';
const POLLED_PORT = 3699;
const RUNS = 5;

/** It serves one request at a time. Its driver is MariaDB's own client, which it keeps or starts for each request. */
const APPLICATION = `#!/usr/bin/perl
use IO::Socket::INET; use IPC::Open2;
my ($port, $db_port, $keeps) = @ARGV;
$SIG{PIPE} = "IGNORE";
my @client = qw(mariadb --no-defaults --unbuffered -N -h ${DB} -u app -papp shop -P);
exec @client, ${POLLED_PORT}, "-e", "SELECT SLEEP(1000000)" unless fork;
my $server = IO::Socket::INET->new(LocalPort => $port, Listen => 8, ReuseAddr => 1) or die "cannot listen: $!";
my ($pid, $answers, $queries);
while (my $visitor = $server->accept) {
  while (<$visitor>) { last if /^\\r?$/ }
  $pid ||= open2($answers, $queries, @client, $db_port);
  print $queries "SELECT count(*) FROM orders;\\n";
  my $status = defined <$answers> ? 200 : 500;
  print $visitor "HTTP/1.0 $status -\\r\\nContent-Length: 6\\r\\n\\r\\nBasket";
  next if $keeps && $status == 200;
  close $queries;
  waitpid $pid, 0;
  $pid = 0;
}`;

interface Ports {
  readonly app: number;
  readonly db: number;
}

const FAULTS: Readonly<Record<string, (ports: Ports) => Pick<Outage, 'cause' | 'culprit'>>> = {
  'locked-table': ({ db }) => ({
    culprit: { host: DB, port: db },
    cause: background(asAdmin(db, 'LOCK TABLES orders WRITE; DO SLEEP(100000)')),
  }),
  'frozen-server': ({ db }) => ({ culprit: { host: DB, port: db }, cause: signalUnit(`mariadb-${db}`, 'STOP') }),
  'frozen-application': ({ app }) => ({ culprit: { host: APP, port: app }, cause: signalUnit(`app-${app}`, 'STOP') }),
  'dropped-packets': ({ db }) => ({
    culprit: { host: DB, port: db },
    cause: `ip rule add ipproto tcp sport ${db} priority 10 blackhole`,
  }),
};

/** The runs of a fault differ: the application keeps its connection or not, and the site has visitors or only its check. */
function chain(fault: string, run: number, number: number): Outage {
  const name = `chain-${fault}-${run + 1}`;
  const app = 8700 + number;
  const db = 3600 + number;
  const proxy = nginxServer(8600 + number, { location: `proxy_pass http://${APP}:${app};` });
  const database = mariadbServer(db);
  const works = get(`http://127.0.0.1:${8600 + number}/`);
  const unit = [`ExecStart=/usr/local/bin/app ${app} ${db} ${run % 2}`, 'User=www-data'];
  return {
    name,
    kind: 'stuck',
    names: {
      check: [name],
      port: [...(proxy.names.port ?? []), `${app}`, `${db}`],
      unit: [...(proxy.names.unit ?? []), `app-${app}.service`, ...(database.names.unit ?? [])],
    },
    setUp: ':',
    parts: [
      { host: DB, setUp: database.setUp },
      { host: APP, setUp: startUnit(`app-${app}`, unit) },
      { host: PROXY, setUp: proxy.setUp },
    ],
    works,
    ...(run < 3 && { client: works }),
    checks: { [name]: { url: `http://${PROXY}:${8600 + number}/` } },
    cause: ':',
    ...FAULTS[fault]?.({ app, db }),
    symptom: NO_ANSWER,
  };
}

export const chains: Host = {
  name: PROXY,
  cases: Object.keys(FAULTS).flatMap((fault, at) =>
    Array.from({ length: RUNS }, (_, run) => chain(fault, run, RUNS * at + run)),
  ),
  others: [
    {
      name: APP,
      prepare: `${file('/usr/local/bin/app', APPLICATION)}\nchmod 755 /usr/local/bin/app`,
      cases: [],
    },
    { name: DB, prepare: `${mariadb.prepare}\n${mariadbServer(POLLED_PORT).setUp}`, cases: [] },
  ],
};
