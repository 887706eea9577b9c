/**
 * Reads the values for a chart, and finds misspelt ones, which Helm ignores unless the chart has a schema.
 */

import path from 'node:path';
import { parseAllDocuments } from 'yaml';
import {
  type ReadDocument,
  readDocument,
} from '../../../../runtime/components/manifests/read/parse/read-document.ts';
import { splitDocuments } from '../../../../runtime/components/manifests/read/parse/split-documents.ts';
import { isPlainMap } from '../../../../runtime/config/checked-yaml.ts';
import { YamlFaultsError } from '../../../../runtime/config/yaml-faults.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { readInput } from '../../recipe/read-input.ts';
import type { ApplicationContext } from '../context.ts';
import { interpretValues } from './inline-values.ts';

type Field = readonly string[];

export interface Values {
  /** Helm gets the text as it is written. */
  readonly text: string;
  readonly value: unknown;
  readonly placeOf: (field: Field) => string;
}

/** @param defaults the text of the chart's `values.yaml` */
export async function readValues(
  { values = [] }: RecipeChart,
  { asHelm, defaults }: { readonly asHelm: () => ReadDocument; readonly defaults: string },
  { directory, warn }: ApplicationContext,
): Promise<readonly Values[]> {
  if (isPlainMap(values)) {
    const { value, warnings } = interpretValues(values, asHelm(), parseDefaults(defaults, '1.1'));
    for (const warning of warnings) warn(warning);
    return [{ text: formatForHelm(value), value, placeOf: () => 'values' }];
  }
  const all: Values[] = [];
  for (const name of [values].flat()) {
    const text = await readInput(path.resolve(directory, name), {
      what: 'values:',
      code: 'recipe',
      from: ' (it is relative to the recipe)',
    });
    try {
      for (const document of splitDocuments(text)) {
        const { value, lineOf } = readDocument(document, { name, isRendered: true, warn });
        if (!isPlainMap(value ?? {}))
          throw new BuildError('recipe', `${name} must be a map of values, such as "replicas: 2".`);
        all.push({ text: document.text, value, placeOf: (field) => `${name}, line ${lineOf(field)}` });
      }
    } catch (error) {
      throw error instanceof YamlFaultsError ? new BuildError('recipe', error.message) : error;
    }
  }
  return all;
}

/**
 * Returns a sentence for each value that the chart's defaults lack, and that changes nothing. Neither sign is
 * enough alone: charts have undocumented values, and documented ones that are switched off.
 * @param hasEffect tells whether these further values change the chart's objects
 */
export async function findMisspelt(
  all: readonly Values[],
  defaults: string,
  hasEffect: (text: string) => Promise<boolean>,
): Promise<readonly string[]> {
  // In YAML 1.2, a key such as `on` keeps its name.
  const known = parseDefaults(defaults, '1.2');
  const sentences: string[] = [];
  for (const { value, placeOf } of all)
    for (const field of unknownFields(value, known)) {
      const setTo = (last: unknown): string =>
        JSON.stringify(field.reduceRight((inner, key) => ({ [key]: inner }), last));
      // The second probe finds values that the chart reads, but that equal their hidden default.
      if (field[0] === 'global' || (await hasEffect(setTo(null))) || (await hasEffect(setTo('probe'))))
        continue;
      sentences.push(
        `${placeOf(field)}: the chart does not use the value ${field.join('.')}: correct its name or indentation, or delete it.`,
      );
    }
  return sentences;
}

/** Helm reads JSON as YAML 1.1, which refuses these characters, or takes them for line breaks. */
function formatForHelm(value: unknown): string {
  return JSON.stringify(value).replace(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function parseDefaults(text: string, version: '1.1' | '1.2'): unknown {
  const documents = parseAllDocuments(text, { version, merge: true, uniqueKeys: false, logLevel: 'silent' });
  return Object.assign({}, ...documents.map((one) => one.toJS({ maxAliasCount: -1 })));
}

function unknownFields(given: unknown, known: unknown): readonly Field[] {
  if (!isPlainMap(given) || !isPlainMap(known)) return [];
  return Object.keys(given).flatMap((key) => {
    if (!Object.hasOwn(known, key)) return [[key]];
    // An empty map, such as `labels: {}`, takes any keys.
    return Object.keys(known[key] ?? {}).length === 0
      ? []
      : unknownFields(given[key], known[key]).map((rest) => [key, ...rest]);
  });
}
