// Parsers of what other programs of a host have written: the journal, pages in protobuf, and the configurations of web servers.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { followWebServers } from '../../src/actors/agent/watch/certificates/web-servers.ts';
import { parseEntries } from '../../src/actors/agent/watch/log-counts/follow-journal.ts';
import { limits } from '../../src/core/base/limits.ts';
import { finish } from '../../src/core/base/work.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { USUAL_HISTOGRAMS } from '../../src/core/data/protocols/scrape/histogram-rules.ts';
import { KnownSeries } from '../../src/core/data/protocols/scrape/known-series.ts';
import { Scrape } from '../../src/core/data/protocols/scrape/scrape.ts';
import { MalformedMessage } from '../../src/core/data/protocols/wire-reader.ts';
import { histogramOf } from '../support/native-histograms.ts';
import { delimited, exposed } from '../support/protobuf-pages.ts';
import { tempDirectory } from '../support/temp.ts';
import { ofBytes, ofText, type Parser } from './fuzz.ts';
import { variantsOf } from './messages.ts';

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

const { Family, Type } = prometheus.exposition;
const METRIC = {
  labels: [{ name: 'a.b', value: 'c"\n' }],
  timestampMs: 1_800_000_000_000,
  counter: { value: 1.5 },
  summary: { count: 2, sum: 3, quantiles: [{ quantile: 0.5, value: 1 }] },
  histogram: exposed(histogramOf([-2, 0, 0.3, 4, 9]), { 1: 3 }),
};
const CLASSIC = { histogram: { countInt: 2, sum: 3, buckets: [{ bound: 1, countInt: 1 }] } };
const FAMILIES = [Type.COUNTER, Type.SUMMARY, Type.HISTOGRAM, Type.GAUGE_HISTOGRAM].map((type) =>
  Family.encode({ name: 'took', type, metrics: [METRIC, CLASSIC] }).finish(),
);

function scrapeProtobuf(page: Uint8Array): void {
  const known = new KnownSeries({ instance: 'h', job: 'j' });
  const histograms = { ...USUAL_HISTOGRAMS, converts: true, bucketsMax: 3 };
  const scrape = new Scrape({ known, histograms, number: 1, at: METRIC.timestampMs, limits: limits.scrape });
  try {
    for (const item of scrape.readProtobuf(page, false)) if (typeof item === 'string') finish(scrape.read(item));
  } catch (error) {
    if (!(error instanceof MalformedMessage)) throw error;
    scrape.fail(error.message);
  }
  finish(scrape.finish(1, (request) => prometheus.v2.Request.decode(request)));
}

export const agentParsers: readonly Parser[] = [
  ofBytes('expositions in protobuf', variantsOf(Family, FAMILIES).map(delimited), scrapeProtobuf),
  ofBytes('exports of the journal', [Buffer.from(EXPORT)], (bytes) =>
    parseEntries(Buffer.from(bytes).toString('latin1')),
  ),
  ...CONFIGS.map(([program, file, sample]) =>
    ofText(`configurations of ${program}`, [sample], (text) => readConfig(program, file, text)),
  ),
];
