/**
 * Checks a partial configuration: the text that a person puts on the boot partition to change the image's
 * configuration.
 */
import { parseCheckedYaml, type UnknownFields } from './checked-yaml.ts';
import { findConflicts } from './conflicts.ts';
import { maxConfigCharacters, partialConfigSchema } from './schema.ts';
import { refuseText } from './yaml-faults.ts';

const schema = partialConfigSchema.superRefine((config, context) => {
  for (const { path, message } of findConflicts(config))
    context.addIssue({ code: 'custom', path: [...path], message });
});

/**
 * @param file the name for messages
 * @returns a sentence for each unknown field that was ignored
 * @throws YamlFaultsError, whose message lists the faults
 */
export function checkPartialConfig(
  text: string,
  file: string,
  unknownFields: UnknownFields = 'refused',
): readonly string[] {
  if (text.length > maxConfigCharacters) {
    const message = `it has ${text.length} characters, but a device reads at most ${maxConfigCharacters}: move some of its fields into the configuration of the image`;
    throw refuseText(file, message);
  }
  const noMap = 'a configuration is a map of fields, such as "node: { name: edge-1 }"';
  return parseCheckedYaml(text, file, schema, noMap, {}, unknownFields).ignored;
}
