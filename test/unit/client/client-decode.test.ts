// The client reads data messages without generated code. It must agree with that code.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createDecoder } from '../../../src/client/decode.ts';
import { createRepeats } from '../../../src/client/repeats.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { fc } from '../../support/fast-check.ts';

const text = fc.oneof(fc.string({ unit: 'grapheme' }), fc.constant('\uFEFFa'));
const time = fc.maxSafeNat();
const labels = fc.dictionary(fc.stringMatching(/^[a-z.]{1,9}$/), text, { noNullPrototype: true });
const series = fc.record({ metric: text, labels, unit: text, isCounter: fc.boolean() }, { noNullPrototype: true });
const event = fc.record(
  { kind: text, subject: text, state: text, message: text, atMs: time },
  { noNullPrototype: true },
);
const update = fc.record({
  cursor: text,
  hostId: text,
  schemaId: fc.integer({ min: 1 }),
  series: fc.array(series, { maxLength: 3 }),
  timestamps: fc.array(time, { maxLength: 3 }),
  values: fc.float64Array({ minLength: 9, maxLength: 9 }),
  events: fc.array(event, { maxLength: 2 }),
  rowsLeftOut: time,
});

test('rows, events and cursors arrive as they were sent, and a retired schema is forgotten', () => {
  fc.assert(
    fc.property(update, ({ cursor, hostId, schemaId, series, timestamps, values, events, rowsLeftOut }) => {
      const encode = (fields: vedette.v1.ISubscribeResponse) => vedette.v1.SubscribeResponse.encode(fields).finish();
      const decode = createDecoder(createRepeats());
      const sent = values.slice(0, series.length * timestamps.length);
      const frames = [{ schemaId, timestampsMs: timestamps, packed: new Uint8Array(sent.buffer) }];
      const announced = series.map((each) => ({ ...each, kind: Number(each.isCounter) }));
      decode(encode({ schemas: [{ schemaId, hostId, series: announced }] }), false);
      const message = encode({ cursor, frames, events, conflatedRows: rowsLeftOut, retiredSchemaIds: [schemaId] });

      const { rows, ...rest } = decode(message, false);
      assert.equal(rest, { cursor, events, rowsLeftOut });
      assert.equal(
        rows.map(({ value, ...row }) => ({
          ...row,
          values: series.flatMap((_, s) => timestamps.map((_, r) => value(s, r))),
        })),
        [{ hostId, timestamps, series, values: [...sent] }],
      );
      assert.equal(decode(message, false).rows, []);
    }),
  );
});

test.run();
