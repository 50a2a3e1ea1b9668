// A broker with a new data directory takes from the other brokers each part of the retention for which it has no flag. It may have joined them,
// or lost its disk, and the others may be down when it starts. So it asks until each of them has answered, and keeps the longest answer.
//
// Invariant: it asks before it removes files. So it knows the retention of each broker from which it has copied some.
import { createAdminClient } from '../../../actors/transports/grpc/admin-client.ts';
import type { Credentials } from '../../../actors/transports/credentials.ts';
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import type { HistoryStore } from '../../../actors/storage/history/history-store.ts';
import type { Identity } from '../../../actors/base/stores/identity.ts';
import { describeError } from '../../../core/base/errors.ts';
import { durationText } from '../../../core/base/text/units.ts';
import type { Retention } from '../../../core/data/history/retention.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { createRandom } from '../../../streams/random.ts';
import { poll } from '../../../streams/time/poll.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { say, warn } from '../../common/process/log.ts';
import { randomName } from '../../common/process/process.ts';
import { flagsText, lastRetention, type RetentionTexts, saveRetention } from './last-retention.ts';
import type { RetentionChoice } from './retention.ts';

interface RetentionPorts {
  readonly directory: string;
  readonly retention: RetentionChoice;
  readonly credentials: Credentials;
}

const ASK_EVERY_MS = 2_000;
const TIMEOUTS = { attemptMs: 2_000, deadlineMs: 2_000 };

function textsOf({ samplesMs, minutesMs, bytesMax, diskPercent }: vedette.v1.IRetention): RetentionTexts {
  return {
    retention: durationText(samplesMs ?? 0),
    'retention-rollups': durationText(minutesMs ?? 0),
    ...(bytesMax && { 'retention-bytes': diskPercent ? `${diskPercent}%` : String(bytesMax) }),
  };
}

async function askForRetention(address: string, credentials: Credentials): Promise<RetentionTexts | null> {
  const random = createRandom(randomName());
  const admin = createAdminClient({ addresses: [address], clock: createRealClock(), random, credentials });
  const status = await admin.ask(adminDefinition.GetStatus, {}, TIMEOUTS).catch(() => null);
  admin.close();
  return status?.retention ? textsOf(status.retention) : null;
}

/** Stores the retention of a broker that starts, and completes it from the other brokers. @param create opens the history. */
export function keepRetention(
  { directory, retention: choice, credentials }: RetentionPorts,
  stored: { readonly identity: Identity },
  create: (retention: Retention) => HistoryStore,
): HistoryStore {
  const answers = new Map<string, RetentionTexts>();
  const { broker: self } = stored.identity;
  const unanswered = () =>
    Object.entries(stored.identity.memberList.members).filter(([id]) => id !== self && !answers.has(id));
  let open = choice.open;
  let { texts } = choice.withAnswers([]);
  /** The history reads these fields each time. */
  const retention = { ...choice.withAnswers([]).retention };

  function save(): void {
    if (unanswered().length === 0) open = [];
    if (JSON.stringify(lastRetention(directory)) === JSON.stringify({ texts, open })) return;
    try {
      saveRetention(directory, { texts, open });
    } catch (error) {
      // A broker must start on a full disk.
      warn(`the retention is not stored yet: ${describeError(error)}`);
    }
  }

  async function askOthers(): Promise<void> {
    if (open.length === 0) return;
    const asked = unanswered().map(async ([id, address]) => {
      const answer = await askForRetention(address, credentials);
      if (answer === null) return;
      answers.set(id, answer);
      const next = choice.withAnswers([...answers.values()]);
      if (flagsText(next.texts) !== flagsText(texts)) say(`${self} takes ${flagsText(next.texts)} from ${id}`);
      texts = next.texts;
      Object.assign(retention, next.retention);
      save();
    });
    await Promise.all(asked);
  }

  for (const sentence of choice.warnings) warn(sentence);
  save();
  const asking = poll(createRealClock(), { pauseMs: () => ASK_EVERY_MS, first: 0 }, async () => {
    await askOthers();
    if (open.length === 0) asking.stop();
  });
  const store = create(retention);
  return {
    ...store,
    async tidy(...times) {
      await askOthers();
      save();
      return store.tidy(...times);
    },
    stop() {
      asking.stop();
      store.stop();
    },
  };
}
