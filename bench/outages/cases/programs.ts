// Programs at their own limits. They have no check, and their units stay active.
import type { Case, Host } from '../case.ts';
import { application, breakProgram, holdConnections, NO_ANSWER, signalUnit } from '../scripts.ts';

const trigger = (name: string, port: number) => `${breakProgram(name)}; curl -s -m 5 127.0.0.1:${port} || :`;

/** The kernel counts processes for each user, in all namespaces. So this program needs a user that nobody else has. */
const OWN_USER = 'converter';
const PREPARE = `useradd --uid ${100_000 + process.pid} ${OWN_USER}`;

const CASES: readonly Case[] = [
  {
    name: 'program-leaks-files',
    kind: 'full',
    ...application(
      'uploader',
      8301,
      'push @leaked, $client; while (open my $file, "<", "/dev/null") { push @leaked, $file }',
      ['LimitNOFILE=256'],
    ),
    cause: trigger('uploader', 8301),
    symptom: NO_ANSWER,
  },
  {
    name: 'program-leaks-processes',
    kind: 'full',
    ...application(
      'converter',
      8302,
      'while (defined(my $pid = fork)) { unless ($pid) { close $client; sleep } } $status = 503; warn "fork: $!\\n"',
      ['LimitNPROC=40', `User=${OWN_USER}`],
    ),
    cause: trigger('converter', 8302),
    symptom: /503/,
  },
  {
    // Its queue of connections fills up.
    name: 'program-deadlocks',
    kind: 'stuck',
    ...application('scheduler', 8303, 'sleep'),
    cause: `${breakProgram('scheduler')}; ${holdConnections(8303, 12, 'GET / HTTP/1.0\r\n\r\n')}`,
    symptom: NO_ANSWER,
  },
  {
    name: 'program-left-suspended',
    kind: 'stuck',
    ...application('pricing', 8304, ''),
    cause: signalUnit('pricing', 'STOP'),
    symptom: NO_ANSWER,
  },
  {
    name: 'program-opens-many-files',
    kind: 'harmless',
    ...application('archiver', 8320, 'while (@kept < 500) { open my $file, "<", "/dev/null"; push @kept, $file }', [
      'LimitNOFILE=1024',
    ]),
    cause: `${trigger('archiver', 8320)}; sleep 2
[ $(ls /proc/$(systemctl show --value -p MainPID archiver)/fd | wc -l) -gt 500 ]`,
  },
];

export const programs: Host = { name: 'programs', prepare: PREPARE, cases: CASES };
