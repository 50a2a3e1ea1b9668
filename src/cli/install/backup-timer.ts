// `vedette install backup`: a timer of systemd that backs up the installed broker every night (backup/nightly.ts).
import { accessSync, chmodSync, constants, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { readIdentity } from '../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { isSystemdRunning } from '../../actors/transports/host/systemd.ts';
import { describeFileError, invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { hideSecrets } from '../../core/base/net/secrets.ts';
import { HOLD_ADVICE, HOLD_TEXT } from '../../core/features/upkeep/recovery.ts';
import {
  bucketAt,
  isBucket,
  KEEP_PASSPHRASE,
  passphraseNeedsBucket,
  secretsOf,
} from '../manage/backup/bucket/access.ts';
import { archiveOf, claim } from '../manage/backup/bucket/archive.ts';
import { type Nightly, nightlyFlags, nightlyOf, REPORTED_FAILURE } from '../manage/backup/nightly.ts';
import { checkOutside } from '../manage/backup/target.ts';
import type { Command, Values } from '../common/flags.ts';
import { isHeldIn } from '../common/local-holdings.ts';
import { report } from './carry-out.ts';
import { installedBroker, readSettings } from './installed.ts';
import { dropKeptFlags, earlierFlags } from './kept.ts';
import {
  configFile,
  CREDENTIALS_FILE,
  PASSPHRASE_FILE,
  STORE_CA_FILE,
  TIMER_FILE,
  unitFile,
  unitName,
} from './paths.ts';
import { homeOf, type PlannedFile, yamlOf } from './plan.ts';
import { checkRoot } from './roles.ts';
import { printFlag, runningProgram } from './service.ts';
import { run } from './system.ts';
import { reportBackup } from './tell-brokers.ts';
import { commandLine, quoted } from './unit.ts';

export const backupTimerCommand = (): Command => ({
  name: 'install backup',
  summary: 'back up the broker of this host every night, and alert if that fails or is late',
  words: '',
  flags: { ...nightlyFlags, print: printFlag },
  ...earlierFlags('backup'),
  run: installBackup,
});

/** It runs as root, because it reads all keys, and its command may need root's settings. */
const serviceText = ({ directory }: Nightly, program: string): string => `[Unit]
Description=vedette backup
After=vedette-broker.service network-online.target
${isBucket(directory) ? 'Wants=network-online.target' : `RequiresMountsFor=${quoted(directory)}`}

[Service]
Type=oneshot
ExecStart=${commandLine([program, 'backup', '--config', configFile('backup')])}
User=root
# The backup has failed, and the alert backup-failing tells of it.
SuccessExitStatus=${REPORTED_FAILURE}
Nice=10
IOSchedulingPriority=7
`;

const timerText = ({ at }: Nightly): string => `[Unit]
Description=vedette backup, every night

[Timer]
OnCalendar=${at}
Persistent=true

[Install]
WantedBy=timers.target
`;

/** They are among the settings in each backup, so a restored server goes on with them. */
const SECRET_FLAGS = { 'passphrase-file': PASSPHRASE_FILE, 'credentials-file': CREDENTIALS_FILE };

function filesOf(nightly: Nightly): PlannedFile[] {
  const { directory, keep, command, at } = nightly;
  const flags = Object.entries({
    to: directory,
    keep: String(keep),
    at,
    ...(isBucket(directory) && SECRET_FLAGS),
    ...(command && { after: command }),
  });
  const program = `${homeOf(runningProgram())}/bin/vedette`;
  return [
    { path: configFile('backup'), text: yamlOf(new Map(flags)), secret: true },
    { path: unitFile('backup'), text: serviceText(nightly, program), secret: false },
    { path: TIMER_FILE, text: timerText(nightly), secret: false },
  ];
}

function checkWritable(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true });
    accessSync(directory, constants.W_OK);
  } catch (error) {
    throw invalidArgument('to', `--to ${describeFileError(directory, error)}`);
  }
}

/** Tries the bucket, and returns the files with its secrets. Without a change it does neither: a restore must not depend on an old key. */
async function prepareBucket(values: Values, place: string, data: string): Promise<PlannedFile[]> {
  const { config } = earlierFlags('backup');
  const hasSecrets = Object.entries(SECRET_FLAGS).every(([flag, path]) => values.optional(flag) === path);
  if (hasSecrets && config !== undefined && readSettings(config)['to'] === place) return [];
  const secrets = secretsOf(values);
  const owner = readIdentity(createNodeDisk(), data);
  if (owner === null) throw new VedetteError('FAILED_PRECONDITION', `${data} has no data yet. Start the broker first`);
  await claim(archiveOf(bucketAt(place, secrets), secrets.passphrase, owner), owner);
  const { bundle } = secrets;
  const variables = { ...secrets.variables, ...(bundle && { AWS_CA_BUNDLE: STORE_CA_FILE }) };
  const lines = Object.entries(variables).map(([name, value]) => `${name}='${value?.trim()}'\n`);
  return [
    { path: PASSPHRASE_FILE, text: `${secrets.passphrase}\n`, secret: true },
    { path: CREDENTIALS_FILE, text: lines.join(''), secret: true },
    ...(bundle ? [{ path: STORE_CA_FILE, text: bundle, secret: false }] : []),
  ];
}

export async function installBackup(values: Values): Promise<number> {
  if (values.optional('to') === undefined)
    throw invalidArgument('to', 'vedette install backup needs --to DIR or --to s3://BUCKET/PREFIX');
  const nightly = nightlyOf(values);
  const { directory, keep, command, at } = nightly;
  // The installed passphrase is left from a bucket, and goes with it.
  if (!isBucket(directory) && (values.optional('passphrase-file') ?? PASSPHRASE_FILE) !== PASSPHRASE_FILE)
    throw passphraseNeedsBucket();
  const files = filesOf(nightly);
  if (values.switch('print')) {
    process.stdout.write(files.map(({ path, text }) => `# ${path}\n${text}`).join('\n'));
    return 0;
  }
  checkRoot();
  const broker = installedBroker();
  if (broker === null)
    throw new VedetteError('FAILED_PRECONDITION', 'no broker is installed here. First run: vedette install server');
  if (isBucket(directory)) files.unshift(...(await prepareBucket(values, directory, broker.data)));
  else {
    checkOutside(directory, broker.data);
    checkWritable(directory);
  }
  const isNew = !existsSync(TIMER_FILE);
  for (const { path, text, secret } of files) {
    writeFileSync(path, text, { mode: secret ? 0o600 : 0o644 });
    if (secret) chmodSync(path, 0o600);
    report(`wrote ${path}`);
  }
  dropKeptFlags('backup');
  if (isBucket(directory))
    report(`Backups use the key in ${CREDENTIALS_FILE}; --credentials-file replaces it.\n${KEEP_PASSPHRASE}`);
  if (isHeldIn(broker.data)) report(`No backup is made yet: ${HOLD_TEXT}. ${HOLD_ADVICE}`);
  if (!isSystemdRunning()) {
    report(`systemd is not running, so run this every night:\n  vedette backup --config ${configFile('backup')}`);
    return 0;
  }
  const unit = unitName('backup');
  run('systemctl', ['daemon-reload']);
  run('systemctl', ['enable', '--now', '--quiet', `${unit}.timer`]);
  // A later installation must not put off the alert about a late backup.
  if (isNew) await reportBackup({ event: 'scheduled', directory });
  const afterwards = command === undefined || !isNew ? '' : ` Afterwards root runs: ${hideSecrets(command)}`;
  report(`Each day at ${at}, a backup goes to ${directory}, which keeps the last ${keep}.${afterwards}`);
  report(`To make one now: sudo systemctl start ${unit}; sudo journalctl -u ${unit} -n 5`);
  return 0;
}
