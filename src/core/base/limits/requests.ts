// Limits of what a request or a user's file may stand for. A few compressed bytes or aliases can describe gigabytes.
import { MIB } from './units.ts';

export const requests = {
  /**
   * The memory that a message of OTLP or gRPC would take when it is decoded: about 200 bytes for each attribute, and 300 for each data point.
   * It is counted before decoding. Above it, the request gets the status 413, or RESOURCE_EXHAUSTED.
   */
  decodedBytesMax: 160 * MIB,
  /** The items of one list in a request, as JSON or protobuf. Lists of numbers in protobuf's packed encoding are exempt. */
  listItemsMax: 200_000,
  /**
   * The memory that another JSON body or a WebSocket message would take when it is decoded. It allows 14,000 objects or
   * 130,000 values in lists.
   */
  jsonBytesMax: 4 * MIB,
  /** The same for a recording, and for the list of a backup. A file with more counts as damaged. */
  fileBytesMax: 1024 * MIB,
  /** The fields of a form. */
  formFieldsMax: 20_000,
  /** The fields of a form or a query that is not percent-encoded UTF-8. With more, the request gets the status 400. */
  sloppyFieldsMax: 1_000,
  /** Levels of lists and objects, in JSON and YAML. A request with more gets the status 400, and a file is refused. */
  depthMax: 200,
  /** The text that the aliases of a YAML file stand for. Each value counts 32 bytes more. A file with more is refused. */
  aliasBytesMax: 32 * MIB,
  /** Bodies that are decompressed at the same time. The others wait. */
  unzipsAtOnce: 2,
} as const;

export const userFile = {
  /** The size of a file that a user names: configuration, rules, a scenario, a token or a certificate. A larger one is refused. */
  bytesMax: 64 * MIB,
} as const;
