// The sender of remote write in `npm run test:upgrade`. It behaves like Prometheus: it repeats a request until it is stored, but gives up on
// one that is refused as wrong. Afterwards it reads every sample back.
import { setTimeout as sleep } from 'node:timers/promises';

export const INSTANCES = ['exporter-1:9100', 'exporter-2:9100', 'exporter-3:9100'];
const SERIES_EACH = 20;
const EVERY_MS = 500;
const METRIC = 'upgrade_sample';

export const varint = (number) =>
  number < 128 ? [number] : [(number % 128) + 128, ...varint(Math.floor(number / 128))];
const field = (number, bytes) => [number * 8 + 2, ...varint(bytes.length), ...bytes];
const label = ([name, value]) => field(1, [...field(1, Buffer.from(name)), ...field(2, Buffer.from(value))]);
const sample = (time, value) => field(2, [9, ...new Uint8Array(Float64Array.of(value).buffer), 16, ...varint(time)]);

/** A WriteRequest of less than 64 KiB, as one literal of Snappy. */
function encode(samples) {
  const message = samples.flatMap(({ instance, n, time, value }) =>
    field(1, [...Object.entries({ __name__: METRIC, instance, n }).flatMap(label), ...sample(time, value)]),
  );
  const last = message.length - 1;
  return Buffer.from([...varint(message.length), 61 * 4, last % 256, Math.floor(last / 256), ...message]);
}

/** Series have different times, and one of each instance is replaced every ten rounds. */
const samplesOf = (round, now) =>
  INSTANCES.flatMap((instance) =>
    Array.from({ length: SERIES_EACH }, (_, at) => ({
      instance,
      n: at === 0 ? `churn-${Math.floor(round / 10)}` : String(at),
      time: now - (at % 3),
      value: round + at / 100,
    })),
  );

const keyOf = ({ instance, n, time, value }) => `${instance} ${n} ${time} ${value}`;

/** Sends to these HTTP addresses in turn. */
export function startSending(addresses) {
  const began = Date.now();
  const sent = [];
  const refusals = [];
  let turn = 0;
  let isAbandoned = false;
  const stopped = new AbortController();

  async function send(samples) {
    const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
    for (let attempt = 0; attempt < 300; attempt++) {
      if (isAbandoned) return 0;
      const url = `http://${addresses[turn++ % addresses.length]}/prometheus/api/v1/write`;
      const request = { method: 'POST', headers, body: encode(samples), signal: AbortSignal.timeout(30_000) };
      const response = await fetch(url, request).catch(() => null);
      const text = await response?.text().catch(() => '');
      if (response?.ok) return sent.push(...samples);
      if (response !== null && response.status < 500 && response.status !== 429)
        return refusals.push(`${response.status} ${text}`);
      await sleep(200);
    }
    return refusals.push('a request was not stored after 300 attempts');
  }

  const sending = (async () => {
    for (let round = 0; !stopped.signal.aborted; round++) {
      await send(samplesOf(round, Date.now()));
      await sleep(EVERY_MS);
    }
  })();

  return {
    /** Stops at once, without the retries of the last request. */
    stop() {
      isAbandoned = true;
      stopped.abort();
    },
    /** Stops sending, and compares what PromQL returns at this address with what was sent. */
    async check(address) {
      stopped.abort();
      await sending;
      const query = encodeURIComponent(`${METRIC}[${Math.ceil((Date.now() - began) / 1000) + 60}s]`);
      const answer = await (await fetch(`http://${address}/prometheus/api/v1/query?query=${query}`)).json();
      if (answer.status !== 'success') throw new Error(`the samples cannot be read: ${answer.error}`);
      const stored = answer.data.result.flatMap(({ metric, values }) =>
        values.map(([seconds, value]) => keyOf({ ...metric, time: Math.round(seconds * 1000), value: Number(value) })),
      );
      const found = new Set(stored);
      const missing = sent.filter((each) => !found.has(keyOf(each))).length;
      return { sent: sent.length, missing, surplus: stored.length - (sent.length - missing), refusals };
    },
  };
}
