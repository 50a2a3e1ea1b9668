// level: slow
// watchdog: 600s
// needs: mmdebstrap systemd-nspawn ip nagios-plugins
// An installed server runs a real plugin of Nagios, and its timer runs stand-ins for smartctl and dmsetup. A webhook gets the messages.
import { dirname } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { bootSystemd } from '../../bench/machines/systemd.ts';
import { withPending } from '../support/fake-disks.ts';
import { until } from '../support/until.ts';

const test = suite('installed scripts and disks');
const WAIT_MS = 120_000;
const plugins = dirname(process.env['VEDETTE_CHECK_TCP'] ?? '/usr/lib/nagios/plugins/check_tcp');
const machine = await bootSystemd({ hostname: 'shop', shared: { '/srv/plugins': plugins } });
const vedette = await machine.copyProgram();

const SCRIPTS = `closed: { command: [/srv/plugins/check_tcp, -H, 127.0.0.1, -p, 7002], every: 2s }
open: { command: [/srv/plugins/check_tcp, -H, 127.0.0.1, -p, 7001], every: 2s }
icmp: { command: [/srv/plugins/check_icmp, -H, 127.0.0.1, -n, 1, -w, '5000,100%', -c, '9000,100%'] }
temporary: { command: [mktemp] }`;
const HOOK = `require('http').createServer(async (call, answer) => {
  for (const { text } of (await require('stream/consumers').json(call)).alerts) require('fs').appendFileSync('/srv/told', text + '\\n');
  answer.end();
}).listen(7001, '127.0.0.1')`;
const SMARTCTL = `#!/bin/sh
grep CapEff /proc/self/status >/var/lib/vedette/disks/rights
touch /srv/written 2>/dev/null
case $* in *--scan*) echo '{"devices": [{"name": "/dev/sda", "type": "scsi"}]}' ;; *) cat /srv/sda.json; exit 64 ;; esac`;
const DMSETUP = `#!/bin/sh
echo 'pve-data-tpool: 0 2048 thin-pool 7 10/100 100/400 - rw'`;

const told = async () =>
  (await machine.run('grep -E "^(Script|Disk Spinner|Thin|The health)" /srv/told | sort')).trim();

const query = (text: string) => machine.run(`vedette api GET '/prometheus/api/v1/query?query=${text}'`);

test.after(() => machine.stop());

test('a failing plugin and a dying disk reach a receiver', async () => {
  await machine.write('/etc/scripts.yaml', SCRIPTS);
  await machine.write('/srv/hook.cjs', HOOK);
  await machine.write('/srv/sda.json', JSON.stringify(withPending('Z1', 0)));
  await machine.write('/usr/local/sbin/smartctl', SMARTCTL);
  await machine.write('/usr/local/sbin/dmsetup', DMSETUP);
  await machine.run(`chmod +x /usr/local/sbin/*; touch /srv/told; systemd-run /root/vedette/node/node /srv/hook.cjs
    cd /etc; ${vedette} install server --address 127.0.0.1 --shards 1 --scripts scripts.yaml
    vedette api PUT /api/v1/alerts/receivers/ops '{"url": "http://127.0.0.1:7001/"}'`);
  await until('the timer has run', () => machine.succeeds('test -e /var/lib/vedette/disks/disks.prom'), WAIT_MS);
  await machine.write('/srv/sda.json', JSON.stringify(withPending('Z1', 9)));
  await machine.run('systemctl start vedette-disks');
  await until('both are told', async () => (await told().catch(() => '')).includes('\n'), WAIT_MS);
  assert.equal((await told()).split('\n'), [
    'Disk Spinner 4TB with the serial number Z1 on shop is failing: sda has had new sectors that cannot be read now (0 before, 9 now)',
    'Script closed on shop fails: connect to address 127.0.0.1 and port 7002: Connection refused',
  ]);
  assert.match(await query('script_value'), /"label": ?"time"/);
  assert.match(await query('count(script_status==0)'), '"3"');
  assert.match(await query('lvm_thin_pool_used_ratio'), '"0.25"');
});

test('the timer has only its three capabilities, and writes nowhere else', async () => {
  // systemd-nspawn withholds CAP_SYS_RAWIO.
  assert.match(await machine.run('cat /var/lib/vedette/disks/rights'), /\t0+82[02]0000\n/);
  assert.not.ok(await machine.succeeds('test -e /srv/written'));
});

test('a file that the agent could not read changes nothing', async () => {
  const refusal = await machine.run(
    'cp /etc/scripts.yaml /root; chmod 600 /root/scripts.yaml; ! vedette install agent --scripts /root/scripts.yaml 2>&1',
  );
  assert.match(refusal, "the agent's user cannot read it");
});

test('--disks off removes the timer with its readings, and keeps --scripts', async () => {
  assert.match(await query('up'), 'vedette-disks');
  await machine.run('vedette install agent --disks off');
  assert.is(await machine.run('find /etc/systemd /var/lib/vedette -name "*disks*"'), '');
  assert.match(await machine.run('cat /etc/vedette/agent.yaml'), 'scripts: /etc/scripts.yaml\n');
  await until('its job has ended', async () => !(await query('up')).includes('vedette-disks'), WAIT_MS);
});

test.run();
