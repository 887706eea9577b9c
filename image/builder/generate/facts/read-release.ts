/** Makes the model of a release whose definitions Debian's stable suite does not have. */
import { readFile } from 'node:fs/promises';
import type { FieldModel, PackageModel, TypeModel } from '../model.ts';
import { addDescriptions } from './add-descriptions.ts';
import { factsFile, parseFacts } from './facts-file.ts';

/**
 * Returns the packages sorted by name.
 * @param ofDebian supplies the packages that are not in the facts: beta versions, and our own .proto files
 */
export async function readRelease(
  release: string,
  ofDebian: readonly PackageModel[],
  clientModels: string,
): Promise<readonly PackageModel[]> {
  const byName = new Map(
    ofDebian.map((item) => [item.name, { ...item, types: item.types.map(withLaterFields) }]),
  );
  for (const item of parseFacts(await readFile(factsFile(release), 'utf8')))
    byName.set(item.name, addDescriptions(item, byName.get(item.name), clientModels));
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The field numbers of `observedGeneration`, the only field that our own .proto files lack since 1.35. */
const generationNumbers = new Map([
  ['CustomResourceDefinitionStatus', 4],
  ['CustomResourceDefinitionCondition', 6],
]);

function withLaterFields(type: TypeModel): TypeModel {
  const number = generationNumbers.get(type.name);
  if (number === undefined) return type;
  const field: FieldModel = {
    json: 'observedGeneration',
    number,
    type: 'int64',
    inline: false,
    omitEmpty: true,
    omitZero: false,
    required: false,
    description: 'The generation of the definition to which this refers.',
    values: null,
    merge: {},
  };
  return { ...type, fields: [...type.fields, field] };
}
