// Makes protobufjs decode 64-bit fields as JavaScript numbers: indexes and milliseconds are all below 2^53. It would create Long objects
// if it finds the package `long`, so that is switched off before the generated code runs.
import protobuf from 'protobufjs/minimal.js';

Object.assign(protobuf.util, { Long: undefined });
protobuf.configure();
