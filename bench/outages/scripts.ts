// Pieces of shell scripts that cases of several kinds use.
import { quoted } from '../machines/commands.ts';
import type { Thing } from './case.ts';
import { VEDETTE } from './install.ts';

export const file = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND`;

/** The line goes on after its script has ended. */
export const background = (line: string): string => `setsid -f sh -c ${quoted(line)} </dev/null >/dev/null 2>&1`;

/** Fails if the line succeeds, or prints something else. */
export const failsWith = (line: string, text: string): string =>
  `if output=$({ ${line}; } 2>&1); then exit 1; fi; echo "$output" | grep -i ${quoted(text)}`;

export const connect = (words: string): string => `${VEDETTE} services connect ${words}`;

/** Fails unless the agent lacked the figures of the service, and has them afterwards. */
export const connects = (service: string): string =>
  `output=$(${connect(`${service} --yes`)}) || :; echo "$output"; echo "$output" | grep -q 'reads it now'`;

/** A client gives up after five seconds. */
export const impatient = (line: string): string =>
  `timeout 5 ${line} || { code=$?; [ $code != 124 ] || echo 'no answer in time'; exit $code; }`;
export const NO_ANSWER = /no answer in time/;

export const get = (url: string, flags = ''): string =>
  `page=$(${impatient(`curl -fsS ${flags} ${url}`)}) || { echo "$page"; exit 1; }; echo "$page"; [ "$page" = Basket ]`;

export const unitFile = (name: string, settings: readonly string[]): string =>
  file(
    `/etc/systemd/system/${name}.service`,
    ['[Service]', ...settings, '[Install]', 'WantedBy=multi-user.target'].join('\n'),
  );

/** Enables and starts a unit. systemd loads a new file without a reload, which would be slow. */
export const startUnit = (name: string, settings: readonly string[]): string =>
  `${unitFile(name, settings)}\nsystemctl enable --quiet --no-reload ${name}\nsystemctl start ${name}`;

export const signalUnit = (name: string, signal: string): string => `systemctl kill --signal=${signal} ${name}`;

export const mountDisk = (path: string, options: string): string =>
  `mkdir -p ${path}\nmount -t tmpfs -o ${options} disk ${path}`;

export const fillDisk = (path: string): string => failsWith(`cat /dev/zero >${path}/debug.log`, 'No space left');

/** Opens connections, sends each the text, and keeps them. It replaces those that the server closes, as a leaking pool does. */
export function holdConnections(port: number, count: number, text: string): string {
  const perl = `$SIG{PIPE} = "IGNORE";
while (1) {
  @held = grep { my $count = sysread $_, my $data, 9999; !defined $count ? $!{EAGAIN} : $count } @held;
  for (@held + 1 .. ${count}) {
    my $socket = IO::Socket::INET->new(PeerAddr => "127.0.0.1:${port}", Timeout => 1) or last;
    $socket->blocking(0);
    syswrite $socket, ${JSON.stringify(text)};
    push @held, $socket;
  }
  sleep 1;
}`;
  return background(`exec perl -MIO::Socket::INET -e ${quoted(perl)}`);
}

/** The programs below behave well until this file exists. */
export const faultFile = (name: string): string => `/srv/${name}/fault`;
export const breakProgram = (name: string): string => `touch ${faultFile(name)}`;

/** A program in Perl that runs as a unit of the same name. The kernel keeps 15 bytes of that name. */
function program(name: string, perl: string, settings: readonly string[]): Pick<Thing, 'names' | 'setUp'> {
  const path = `/usr/local/bin/${name}`;
  return {
    names: { unit: [`${name}.service`], program: [name] },
    setUp: [
      `install -d -m 777 /srv/${name}`,
      file(path, `#!/usr/bin/perl\n$| = 1;\nchdir "/srv/${name}";\n${perl}`),
      `chmod 755 ${path}`,
      startUnit(name, [`ExecStart=${path}`, 'User=www-data', ...settings]),
    ].join('\n'),
  };
}

/** A web application. @param fault runs for each request once it is broken, and may change `$status` and `$body`. */
export function application(name: string, port: number, fault: string, settings: readonly string[] = []): Thing {
  const perl = `use IO::Socket::INET;
$SIG{PIPE} = "IGNORE";
$server = IO::Socket::INET->new(LocalPort => ${port}, Listen => 8, ReuseAddr => 1) or die "cannot listen: $!";
while (1) {
  my $client = $server->accept or do { warn "accept: $!\\n"; sleep 1; next };
  while (<$client>) { last if /^\\r?$/ }
  my ($status, $body) = (200, "Basket");
  if (-e "fault") { ${fault} }
  print $client "HTTP/1.0 $status -\\r\\nContent-Length: ", length $body, "\\r\\n\\r\\n$body";
}`;
  const { names, setUp } = program(name, perl, settings);
  const works = get(`http://127.0.0.1:${port}/`);
  return { names: { ...names, port: [`${port}`] }, setUp, works, client: works };
}

/** A program without a port, which finishes a job every second. @param fault runs before each job once it is broken. */
export function worker(name: string, fault: string, settings: readonly string[] = []): Thing {
  const perl = `while (1) {
  sleep 1;
  if (-e "fault") { ${fault} }
  open my $done, ">", "done";
}`;
  const done = `/srv/${name}/done`;
  const state = `systemctl show -p ActiveState,SubState,Result,NRestarts ${name}; journalctl -q -o cat -n 5 -u ${name}`;
  return { ...program(name, perl, settings), works: `rm -f ${done}; sleep 3; [ -e ${done} ] || { ${state}; exit 1; }` };
}
