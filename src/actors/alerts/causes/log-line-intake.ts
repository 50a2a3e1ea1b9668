// Takes the journal's lines from agents, and has the control group store them (core/alerts/causes/excerpts.ts).
//
// Invariant: the changes of a broker wait in one queue, with those that record alerts. So only a few calls may be in it, and none waits.
import type { ControlState } from '../../../core/features/control/control-state.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { type Millis, parseHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { lastLines, plainText } from '../../../core/host/log-lines/lines.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { createSpareRoom, withSpare } from '../../../core/data/cluster/spare-room.ts';
import { hostCheck } from '../../cluster/access/tokens.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import type { AlertContext } from '../context.ts';

export interface LogLineIntakePorts extends Pick<AlertContext, 'change' | 'caughtUp' | 'tokenHosts' | 'clock'> {
  readonly state: Pick<ControlState, 'excerpts'>;
}

const { perHostMax, max, callGapMs, callsAtOnce } = limits.logLines;
/** The limit of systemd. */
const UNIT_LENGTH_MAX = 255;

function checked({ unit: name, lines, isOver }: vedette.v1.IExcerpt) {
  const unit = name ?? '';
  if (unit === '' || unit.length > UNIT_LENGTH_MAX || plainText(unit) !== unit)
    throw invalidArgument('unit', `unit must have 1 to ${UNIT_LENGTH_MAX} printable characters`);
  return { unit, isOver: isOver === true, lines: isOver ? [] : lastLines(lines ?? []) };
}

export function createLogLineIntake(ports: LogLineIntakePorts): MonitorService['sendLogLines'] {
  const { state, clock } = ports;
  const inUse = () => state.excerpts.inUse(clock.now());
  const hasSpare = createSpareRoom(ports.tokenHosts, () => inUse().map(({ hostId }) => [hostId, 1 / max]));
  const busy = new Set<string>();
  /** The hosts that have called within `callGapMs`, oldest first. */
  const calledAt = new Map<string, Millis>();

  async function store(host: string, sent: readonly ReturnType<typeof checked>[]) {
    await ports.caughtUp();
    const used = inUse();
    const units = new Set(used.flatMap(({ hostId, unit }) => (hostId === host ? unit : [])));
    const others = used.length - units.size;
    const room = used.length + sent.length > max && hasSpare(host, clock.monotonic()) ? withSpare(max) : max;
    const news = sent.filter((excerpt) => state.excerpts.isNews(host, excerpt, clock.now()));
    const excerpts = news.filter(
      ({ unit, isOver }) =>
        isOver || units.has(unit) || (units.size < Math.min(perHostMax, room - others) && units.add(unit)),
    );
    if (excerpts.length > 0) await ports.change({ excerptsSent: { hostId: host, excerpts } });
    return { refused: news.length - excerpts.length };
  }

  return async ({ hostId, excerpts }, { hosts = [] }) => {
    hostCheck(hosts)(parseHostId(hostId, 'host_id'));
    if (excerpts.length > perHostMax)
      throw invalidArgument('excerpts', `a call has ${excerpts.length} excerpts; at most ${perHostMax} are allowed`);
    const now = clock.monotonic();
    for (const [host, at] of calledAt) {
      if (now - at < callGapMs) break;
      calledAt.delete(host);
    }
    // A token can make up hosts.
    const sender = hosts.join() || hostId;
    if (calledAt.has(hostId) || busy.has(sender) || busy.size >= callsAtOnce)
      throw new VedetteError('RESOURCE_EXHAUSTED', 'too many log lines arrive at once', { retryAfterMs: callGapMs });
    calledAt.set(hostId, now);
    const sent = excerpts.map(checked);
    busy.add(sender);
    return store(hostId, sent).finally(() => busy.delete(sender));
  };
}
