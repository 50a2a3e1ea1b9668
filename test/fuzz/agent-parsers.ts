// Parsers of what other programs of a host have written: the journal, and the configurations of web servers.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { followWebServers } from '../../src/actors/agent/watch/certificates/web-servers.ts';
import { parseEntries } from '../../src/actors/agent/watch/log-counts/follow-journal.ts';
import { tempDirectory } from '../support/temp.ts';
import { ofBytes, ofText, type Parser } from './fuzz.ts';

const EXPORT = '__CURSOR=s=1\n_BOOT_ID=a\nPRIORITY=3\nMESSAGE=café\n\n_COMM=a\nMESSAGE\n\x03\0\0\0\0\0\0\0a\nb\n\n';
const CONFIGS = [
  ['nginx', 'nginx.conf', 'include *.conf; # all\nserver { listen [::]:443 ssl; server_name a.example *.b.example; }'],
  [
    'apache2',
    'apache2.conf',
    'ServerRoot "/etc"\nInclude */*.conf\n<VirtualHost *:443>\nServerName a.example\nSSLEngine on\n</VirtualHost>',
  ],
  [
    'caddy',
    'Caddyfile',
    'import sites/*\na.example:8443 {\n tls internal\n}\n{"listen":[":443"],"host":["b.example"]}',
  ],
  ['haproxy', 'haproxy.cfg', 'frontend web\n bind :443 ssl crt /etc/a.example.pem\n acl b hdr(host) b.example'],
  ['traefik', 'traefik.yml', 'address: ":443"\ndirectory: /etc/traefik\nrule: Host(`a.example`)'],
] as const;
let root: string | undefined;

function readConfig(program: string, file: string, text: string) {
  root ??= tempDirectory('fuzz-web-servers');
  const path = `${root}/etc/${program}/${file}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  const main = { pid: 2, labels: { 'process.executable.name': program }, own: { uid: 0 }, stat: { parentPid: 1 } };
  return followWebServers(root)({ processes: [main] }, 0);
}

export const agentParsers: readonly Parser[] = [
  ofBytes('exports of the journal', [Buffer.from(EXPORT)], (bytes) =>
    parseEntries(Buffer.from(bytes).toString('latin1')),
  ),
  ...CONFIGS.map(([program, file, sample]) =>
    ofText(`configurations of ${program}`, [sample], (text) => readConfig(program, file, text)),
  ),
];
