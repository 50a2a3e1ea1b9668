// The findings about services that agents have found.
import { readText } from '../../actors/agent/watch/host/files.ts';
import { parseReport, sampledText } from '../../actors/agent/watch/log-counts/watch-counts.ts';
import { coverageOf, gapsOf, namesOfServices } from '../../core/host/services/coverage.ts';
import { readOwnList, withShortStep } from '../run/agent/own-list.ts';
import type { Settings } from '../install/installed.ts';
import { LOG_COUNTS_FILE } from '../install/paths.ts';
import { gapTitle, stepLines } from '../manage/services/coverage-text.ts';
import type { Coverage } from '../manage/services/fetch-coverage.ts';
import type { Finding } from './doctor.ts';

const about = 'watching';
const GAPS_MAX = 10;

/** None is `bad`, because the exit code of `doctor` says whether vedette itself works. */
export function checkCoverage({ services, lacking }: Omit<Coverage, 'hostIds'>): Finding[] {
  const findings: Finding[] = [];
  const warn = (text: string) => findings.push({ about, state: 'warning', text });
  const up = services.filter(({ health }) => health === 'up');
  const broken = services.filter(({ health }) => health === 'down' || health === 'failing');
  const gaps = gapsOf(services);
  if (up.length > 0) findings.push({ about, state: 'ok', text: namesOfServices(up) });
  if (broken.length > 0) warn(`Down or failing: ${namesOfServices(broken)}`);
  for (const gap of gaps.slice(0, GAPS_MAX)) {
    const advice = stepLines(gap).join('\n');
    const state = gap.watch === 'none' ? 'warning' : 'ok';
    findings.push({ about, state, text: gapTitle(gap), ...(advice && { advice }) });
  }
  if (gaps.length > GAPS_MAX) warn(`"vedette services" lists ${gaps.length - GAPS_MAX} more`);
  if (lacking !== '') warn(`The list is incomplete: ${lacking}`);
  return findings;
}

/** The agent's list of services has the logs that cannot be read, and a service that has stopped. */
export function checkLogCounts(): Finding[] {
  const report = parseReport(readText(LOG_COUNTS_FILE));
  if (report === null) return [];
  if (report.sampled !== '') return [{ about: 'logs', state: 'warning', text: sampledText(report.sampled) }];
  return [{ about: 'logs', state: 'ok', text: `lines counted: ${report.linesRead}; files followed: ${report.files}` }];
}

/** For a host with only an agent, whose token may read neither dismissals nor alerts. */
export function checkOwnServices({ data }: Settings): Finding[] {
  const services = data === undefined ? null : readOwnList(data);
  const lacking = services === null ? 'the agent has not saved what it has found' : '';
  return checkCoverage({
    services: coverageOf([{ hostId: 'this host', services: services?.map(withShortStep) ?? [] }]),
    lacking,
  });
}
