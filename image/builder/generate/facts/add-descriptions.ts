/** Describes the types of a file of facts with the comments of Kubernetes' client for JavaScript. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { PackageModel, TypeModel } from '../model.ts';

/**
 * The client lacks some types, such as ListOptions, and has neither line breaks nor the values of
 * enumerations. These come from `older`, where its text still applies.
 * @param directory the client's declarations of its models
 */
export function addDescriptions(item: PackageModel, older: PackageModel | undefined, directory: string) {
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

const ofClass = '#';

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
