// Reads a disk's logs of self-tests and errors in the answer of `smartctl --json`, and judges them as smartd does.
import { type Json, objectOf, objectsOf } from '../../base/text/loose-json.ts';
import { numberAt, textAt, valueAt } from './smart-fields.ts';

interface TestLog {
  /** Newest first. */
  readonly tests: (json: Json) => Json[];
  /** The names of a test's two fields. */
  readonly type: string;
  readonly result: string;
  readonly longTypes: readonly number[];
  /** Lower results than the first failure mean that the test was interrupted, or has passed. */
  readonly passedMax: number;
  readonly failed: readonly [first: number, last: number];
}

const SCSI_TESTS = 20;
const TEST_LOGS: readonly TestLog[] = [
  {
    tests: (json) => objectsOf(valueAt(json, 'ata_smart_self_test_log.standard.table')),
    type: 'type',
    result: 'status',
    longTypes: [0x02, 0x82],
    passedMax: 0x0f,
    failed: [0x30, 0x8f],
  },
  {
    tests: (json) => objectsOf(valueAt(json, 'nvme_self_test_log.table')),
    type: 'self_test_code',
    result: 'self_test_result',
    longTypes: [2],
    passedMax: 0,
    failed: [5, 7],
  },
  {
    tests: (json) => Array.from({ length: SCSI_TESTS }, (_, at) => objectOf(json[`scsi_self_test_${at}`])),
    type: 'code',
    result: 'result',
    longTypes: [2, 6],
    passedMax: 0,
    failed: [3, 7],
  },
];

/** Returns the result of the newest failed test. A short test reads little of the disk, so only a long one outdates a failure. */
export function failedSelfTest(json: Json): string | undefined {
  for (const { tests, type, result, longTypes, passedMax, failed } of TEST_LOGS)
    for (const test of tests(json)) {
      const code = numberAt(test, `${result}.value`);
      if (code >= failed[0] && code <= failed[1]) return textAt(test, `${result}.string`);
      if (code <= passedMax && longTypes.includes(numberAt(test, `${type}.value`))) break;
    }
  return undefined;
}

/** Many NVMe disks log a command that they do not know at each boot. */
const NO_FAULT_OF_DISK = /Successful|Invalid|^Feature|Identifier Unavailable|Conflicting/;

/** The number is 0 if there is none, and NaN if the answer lacks the log. */
export function newestError(json: Json): { readonly number: number; readonly text: string } {
  if ('nvme_error_information_log' in json) {
    const errors = objectsOf(valueAt(json, 'nvme_error_information_log.table')).map((entry) => ({
      number: numberAt(entry, 'error_count'),
      text: textAt(entry, 'status_field.string'),
    }));
    return errors.find(({ text }) => text !== '' && !NO_FAULT_OF_DISK.test(text)) ?? { number: 0, text: '' };
  }
  const [entry = {}] = objectsOf(valueAt(json, 'ata_smart_error_log.summary.table'));
  return { number: numberAt(json, 'ata_smart_error_log.summary.count'), text: textAt(entry, 'error_description') };
}
