// The generated protobuf messages, with 64-bit fields as numbers. Import them only from here.
import './proto-numbers.ts';
import './proto-text.ts';

export { grpc, opentelemetry, prometheus, vedette } from '../../../../gen/proto.js';
