/** Makes the model of a release whose definitions Debian's stable suite does not have. */

import { existsSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { FieldModel, PackageModel, TypeModel } from '../model.ts';
import { factsFile, parseFacts } from './facts-file.ts';

const ofClass = '#';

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

/**
 * Describes the types of a file of facts with the comments of Kubernetes' client for JavaScript. The client
 * lacks some types, such as ListOptions, and has neither line breaks nor the values of enumerations. These
 * come from `older`, where its text still applies.
 * @param directory the client's declarations of its models
 */
function addDescriptions(item: PackageModel, older: PackageModel | undefined, directory: string) {
  const types = item.types.map((type): TypeModel => {
    const comments = readComments(directory, item, type.name);
    const before = older?.types.find(({ name }) => name === type.name);
    const fields = type.fields.map((field) => {
      const known = before?.fields.find(({ json }) => json === field.json);
      const usable = String(known?.values) === String(field.values) ? known?.description : '';
      return { ...field, description: choose(comments.get(keyOf(field.json)), usable) };
    });
    return { ...type, fields, description: choose(comments.get(ofClass), before?.description) };
  });
  return { ...item, types };
}

/** The client changes names that are keywords or have punctuation. */
function keyOf(name: string): string {
  return name.replace(/[\W_]/g, '').toLowerCase();
}

function readComments(directory: string, item: PackageModel, name: string): ReadonlyMap<string, string> {
  const [group, version] = item.name
    .split('.')
    .slice(-2)
    .map((word) => word.replace(/./, (c) => c.toUpperCase()));
  // A name has its group only if several groups have such a type.
  const file = [`${group}${version}${name}`, `${version}${name}`]
    .map((model) => path.join(directory, `${model}.d.ts`))
    .find((candidate) => existsSync(candidate));
  const text = file === undefined ? '' : readFileSync(file, 'utf8');
  return new Map(
    [...text.matchAll(/\/\*\*\n *\* (.*)\n *\*\/\n *(?:export declare class|'([^']+)')/g)].map(
      ([, comment = '', field]) => [field ? keyOf(field) : ofClass, comment.replace(/\\(['"\\])/g, '$1')],
    ),
  );
}

function choose(newer: string | undefined, older = ''): string {
  if (newer === undefined) return older;
  const [prose = '', values = ''] = older.split(/(?=\n\nPossible enum values:)/);
  return keyOf(prose) === keyOf(newer) ? older : `${newer}${values}`;
}
