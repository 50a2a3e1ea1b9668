// The gRPC reflection service, so that tools can discover the services of a broker. It is created at the first call, because creating
// it takes a quarter as long as starting a broker.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Server, ServerDuplexStream } from '@grpc/grpc-js';
import type { loadSync } from '@grpc/proto-loader';
import type { ReflectionService } from '@grpc/reflection';
import { present } from '../../../core/base/assert.ts';
import { packageRoot } from '../../base/stores/package-root.ts';

type Definition = Parameters<Server['addService']>[0];
type Implementation = Parameters<Server['addService']>[1];
interface Reflection {
  readonly definition: Definition[string];
  readonly answer: (stream: ServerDuplexStream<unknown, unknown>) => void;
}

const METHOD = 'ServerReflectionInfo';
const SERVICES = ['grpc.reflection.v1.ServerReflection', 'grpc.reflection.v1alpha.ServerReflection'];
const pathOf = (service: string) => `/${service}/${METHOD}`;

export function addReflection(server: Pick<Server, 'addService'>): void {
  let handlers: ReadonlyMap<string, Reflection> | null = null;
  for (const service of SERVICES) {
    const path = pathOf(service);
    const reflection = (): Reflection => {
      handlers ??= makeReflection();
      return present(handlers.get(path), path);
    };
    const method: Definition[string] = {
      path,
      requestStream: true,
      responseStream: true,
      requestSerialize: (value) => reflection().definition.requestSerialize(value),
      requestDeserialize: (bytes) => reflection().definition.requestDeserialize(bytes),
      responseSerialize: (value) => reflection().definition.responseSerialize(value),
      responseDeserialize: (bytes) => reflection().definition.responseDeserialize(bytes),
    };
    server.addService({ [METHOD]: method }, {
      [METHOD]: (stream: ServerDuplexStream<unknown, unknown>) => reflection().answer(stream),
    } as Implementation);
  }
}

/** The handlers that the package would add to a server, by path. */
function makeReflection(): ReadonlyMap<string, Reflection> {
  const directory = fileURLToPath(new URL('proto', packageRoot));
  const files = ['monitor.proto', 'admin.proto', 'peer.proto'].map((name) => join(directory, 'vedette/v1', name));
  const require = createRequire(import.meta.url);
  const { ReflectionService: Service } = require('@grpc/reflection') as { ReflectionService: typeof ReflectionService };
  const { loadSync: load } = require('@grpc/proto-loader') as { loadSync: typeof loadSync };
  const { FileDescriptorProto } = require('protobufjs/ext/descriptor') as { FileDescriptorProto: FileCodec };
  const handlers = new Map<string, Reflection>();
  const listener = {
    addService(definitions: Definition, implementation: Implementation) {
      const definition = present(definitions[METHOD], METHOD);
      handlers.set(definition.path, { definition, answer: implementation[METHOD] as Reflection['answer'] });
    },
  };
  // Every message has the descriptors of all files.
  const { 'vedette.v1.HostFrame': message } = load(files, { includeDirs: [directory], keepCase: true });
  const { fileDescriptorProtos } = message as { readonly fileDescriptorProtos: Buffer[] };
  new Service({
    all: { fileDescriptorProtos: corrected(fileDescriptorProtos, FileDescriptorProto) },
  } as never).addToServer(listener);
  return handlers;
}

/** The parts of google.protobuf.DescriptorProto and FileDescriptorProto that are changed here. */
interface MessageDescriptor {
  name: string;
  readonly field: readonly { typeName: string }[];
  readonly nestedType: readonly MessageDescriptor[];
  readonly options: { readonly mapEntry?: boolean } | null;
}
interface FileDescriptor {
  readonly name: string;
  readonly package: string;
  readonly messageType: readonly MessageDescriptor[];
  dependency: string[];
}
interface FileCodec {
  decode(bytes: Uint8Array): FileDescriptor;
  encode(file: object): { finish(): Uint8Array };
}

/**
 * Corrects the descriptors that the loader generates. They lack imports and misname map entries, so tools such as grpcurl reject them.
 */
function corrected(encoded: readonly Buffer[], codec: FileCodec): Uint8Array[] {
  const files = encoded.map((bytes) => codec.decode(bytes));
  const shared = files.filter((file) => file.package === 'google.protobuf');
  return files.map((file) => {
    if (!shared.includes(file)) file.dependency = shared.map(({ name }) => name);
    file.messageType.forEach(nameEntries);
    return codec.encode(file).finish();
  });
}

/** The entries of the map `host_labels` are of the type `HostLabelsEntry`. */
function nameEntries({ field, nestedType }: MessageDescriptor): void {
  for (const type of nestedType) {
    nameEntries(type);
    if (type.options?.mapEntry !== true) continue;
    const name = `${type.name.replace(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase())}Entry`;
    for (const member of field) if (member.typeName === type.name) member.typeName = name;
    type.name = name;
  }
}
