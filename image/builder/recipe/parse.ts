/** Reads a recipe and the recipes that it extends. All faults of a recipe are reported together. */

import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';
import {
  type ReadDocument,
  readDocument,
} from '../../../runtime/components/manifests/read/parse/read-document.ts';
import { parseCheckedYaml } from '../../../runtime/config/checked-yaml.ts';
import { readYaml } from '../../../runtime/config/read-yaml.ts';
import { YamlFaultsError } from '../../../runtime/config/yaml-faults.ts';
import { objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../base/build-error.ts';
import { recipeSchema } from './conflicts.ts';
import { isReadable, publishedRecipe } from './find-recipe.ts';
import { readInput } from './read-input.ts';
import { relocate } from './relocate.ts';
import type { Recipe } from './schema.ts';
import { inheritedByWitness, isSameImage } from './witness.ts';

export interface ParsedRecipe {
  readonly recipe: Recipe;
  /**
   * The fields as written in this recipe and in the recipes that it extends, without defaults. The device's
   * configuration is made from these fields.
   */
  readonly written: Readonly<Record<string, unknown>>;
}

export interface LocatedRecipe extends ParsedRecipe {
  /** Names an item of a list for messages, such as `shop.yaml, line 7: images[0]`. */
  readonly placeOf: (field: keyof Recipe, index: number) => string;
  /** Reads the map of values of a chart as Helm would read the same lines. */
  readonly helmValuesOf: (index: number) => ReadDocument;
}

/** @throws BuildError with the code `recipe`. */
export async function readRecipe(file: string): Promise<LocatedRecipe> {
  return readExtending(file, []);
}

/** @param below the chain of recipes that extend this one. It is used to detect a cycle. */
async function readExtending(file: string, below: readonly string[]): Promise<LocatedRecipe> {
  const absolute = path.resolve(file);
  if (below.includes(absolute)) {
    const circle = [...below.slice(below.indexOf(absolute)), absolute].map((one) => path.basename(one));
    throw new BuildError(
      'recipe',
      `${file}: extends: the recipes extend each other in a circle: ${circle.join(' -> ')}`,
    );
  }
  const from = below.length === 0 ? '' : ` (${path.basename(below.at(-1)!)} extends it)`;
  const text = await readInput(file, { what: 'The recipe', code: 'recipe', from });
  const own = peek(text);
  const other = extendedFile(own.extends, file);
  if (other === null) return parseRecipe(text, file);
  const parent = await readExtending(other, [...below, absolute]);
  const { extends: _, ...written } = parent.written;
  const inherited = relocate(written, path.dirname(other), path.dirname(file));
  if (own.node?.witness !== true || parent.recipe.node?.witness)
    return parseRecipe(text, file, inherited, parent);
  const witness = parseRecipe(text, file, inheritedByWitness(inherited, own.target), parent);
  if (!isSameImage(witness.recipe, parent.recipe)) return witness;
  throw new BuildError(
    'recipe',
    `${file}: node.witness: the machines of ${path.basename(other)} would take this image as their update, because it has their name, architecture and target. Give it another name, or use their image with "trivet flash --witness".`,
  );
}

/** Faults in the text are ignored here, because `parseRecipe` reports them. */
function peek(text: string): { extends?: unknown; node?: { witness?: unknown }; target?: unknown } {
  return orNull(() => readYaml(text, '', { warn: () => {} }).value) ?? {};
}

function extendedFile(name: unknown, file: string): string | null {
  if (typeof name !== 'string' || name === '') return null;
  const other = path.resolve(path.dirname(file), name);
  return isReadable(other) ? other : (publishedRecipe(name) ?? other);
}

/**
 * @param file the file's name for error messages.
 * @param below the fields of the extended recipe. The recipe in `text` overrides them.
 */
export function parseRecipe(
  text: string,
  file: string,
  below: Readonly<Record<string, unknown>> = {},
  parent?: LocatedRecipe,
): LocatedRecipe {
  try {
    const what = 'a recipe is a map of fields, such as "name: edge"';
    const { value, written, own, lineOf } = parseCheckedYaml(
      text,
      file,
      recipeSchema,
      what,
      below,
      'refused',
      ['compose', 'variables'],
    );
    const placeOf: LocatedRecipe['placeOf'] = (field, index) =>
      field in own || parent === undefined
        ? `${file}, line ${lineOf([field, index])}: ${field}[${index}]`
        : parent.placeOf(field, index);
    const helmValuesOf: LocatedRecipe['helmValuesOf'] = (index) =>
      'charts' in own || parent === undefined
        ? readHelmValues(text, file, index)
        : parent.helmValuesOf(index);
    return { recipe: value, written, placeOf, helmValuesOf };
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    const heading = error.count === 1 ? '' : `The recipe has ${error.count} faults:\n`;
    throw new BuildError('recipe', heading + error.message, { cause: error });
  }
}

function readHelmValues(text: string, name: string, index: number): ReadDocument {
  const { value, lineOf } = readDocument({ text, linesBefore: 0 }, { name, isRendered: true });
  return {
    value: objectAt(value, 'charts', String(index), 'values'),
    lineOf: (field) => lineOf(['charts', index, 'values', ...field]),
  };
}

/** The faults with their lines, if the error is about the text of a recipe. Otherwise empty. */
export function faultsOf({ cause }: BuildError): YamlFaultsError['faults'] {
  return cause instanceof YamlFaultsError ? cause.faults : [];
}
