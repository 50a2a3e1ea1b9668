// The delay of a link between two brokers whose turns take 200 ms. In each turn, each end sends 400 KB.
//
//   vedette bench link [--seconds=12] [--peers] [--json]
import { fileURLToPath } from 'node:url';
import { createTls, freePorts } from './agents/tls.ts';
import { benchFlags } from './flags.ts';
import { listening, sleep, start, stop } from './support/children.ts';
import { createReport, ms, spreadOf } from './support/figures.ts';
import { versionsToMeasure } from './support/versions.ts';

const flags = benchFlags('link', { seconds: 12 });
const report = createReport('link', flags);
const tls = createTls(`${flags.directory}/certs`);
const program = fileURLToPath(new URL('support/link-process.js', import.meta.url));

for (const { name, directory } of await versionsToMeasure(flags.peers)) {
  const [port = 0] = await freePorts(1);
  const ends = [];
  for (const end of ['accepts', 'dials']) {
    const args = [program, directory, tls.directory, `127.0.0.1:${port}`, end];
    const child = start(process.execPath, args, `${flags.directory}/link.log`, 'with messages');
    const delays: number[] = [];
    child.on('message', (delayMs: number) => delays.push(delayMs));
    ends.push({ end, child, delays });
    await listening(port);
  }
  await sleep(1_000 * flags.seconds);
  for (const { end, child, delays } of ends) {
    const figures = { ...spreadOf(delays), isBroken: child.exitCode !== null };
    const text = `median ${ms(figures.median)}, worst ${ms(figures.worst)}, ${figures.count} messages`;
    report.row(`${name}, to the end that ${end}`, figures.isBroken ? `${text}; then the link broke` : text, figures);
  }
  await Promise.all(ends.map(({ child }) => stop(child, 'SIGKILL')));
}
report.end();
