/**
 * Compares the types read from Go sources with `generated.proto`, which defines the wire format. The numbers
 * and types of all fields must agree, so that an error in parsing either source does not reach a device.
 */
import type protobuf from 'protobufjs';
import type { FieldModel, PackageModel } from '../model.ts';
import { findMessage } from './read.ts';

/** The protobuf messages of types such as Time and Quantity, by their type word (see `types-file.ts`). */
const specialMessages: Readonly<Record<string, string>> = {
  time: 'Time',
  microTime: 'MicroTime',
  duration: 'Duration',
  fields: 'FieldsV1',
  quantity: 'Quantity',
  intOrString: 'IntOrString',
  raw: 'RawExtension',
};
const listMessages = /\b(Verbs|ExtraValue)$/;

/** Returns one sentence for each difference. */
export function compareWithProtos(
  path: string,
  model: PackageModel,
  messages: protobuf.Root,
): readonly string[] {
  return model.types.flatMap((type) => {
    const where = `${model.name}.${type.name}`;
    const message = findMessage(messages, path, type.name);
    if (message === null) return [`${where} has no message in generated.proto`];
    const numbers = new Set(type.fields.map((field) => field.number));
    const missing = message.fieldsArray.filter((field) => !numbers.has(field.id));
    return [
      ...missing.map((field) => `${where} lacks the field ${field.name} (${field.id}) of its message`),
      ...type.fields.flatMap((field) => {
        const difference = compareField(field, message);
        return difference === null ? [] : [`${where}, field ${field.number} (${field.json}): ${difference}`];
      }),
    ];
  });
}

function compareField(field: FieldModel, message: protobuf.Type): string | null {
  const wire = message.fieldsById[field.number];
  if (wire === undefined) return 'is missing in generated.proto';
  const isMap = 'keyType' in wire;
  const word = field.type.replace(/^\*/, '');
  const shape = word.startsWith('{}') ? 'map' : word.startsWith('[]') ? 'list' : 'single value';
  const wireShape = isMap ? 'map' : wire.repeated ? 'list' : 'single value';
  if (shape !== wireShape) return `is a ${shape} in types.go and a ${wireShape} in generated.proto`;
  const base = word.replace(/^(\[\]|\{\})/, '');
  const wireBase = wire.type.replace(/^.*\./, '');
  const wanted = base.replace(/^.*\./, '');
  const agrees =
    base === 'strings' ? listMessages.test(wireBase) : wireBase === (specialMessages[base] ?? wanted);
  return agrees ? null : `is ${field.type} in types.go and ${wire.type} in generated.proto`;
}
