/**
 * The committed facts about the stable API types of a release: names, types, field numbers, merge keys and
 * defaults, but no descriptions. Each line is a package, or a type of the package above it.
 */
import path from 'node:path';
import type { FieldRecord, TypeRecord } from '../../../../runtime/kubernetes/api/schemas/types-file.ts';
import type { FieldModel, PackageModel, TypeModel, UnionModel } from '../model.ts';
import { typeRecord } from '../types-file.ts';

type TypeLine = TypeRecord & { readonly name: string; readonly union?: UnionModel };
type Line = Omit<PackageModel, 'types'> | TypeLine;

export function factsFile(release: string): string {
  return path.join(import.meta.dirname, `${release}.jsonl`);
}

export function formatFacts(packages: readonly PackageModel[]): string {
  const lines = packages.flatMap(({ types, ...own }): Line[] => [
    own,
    ...types.map((type) => ({
      name: type.name,
      ...typeRecord(type, own.name),
      ...(type.union && { union: type.union }),
    })),
  ]);
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
}

export function parseFacts(text: string): readonly PackageModel[] {
  const packages: (PackageModel & { readonly types: TypeModel[] })[] = [];
  for (const json of text.trimEnd().split('\n')) {
    const line = JSON.parse(json) as Line;
    const above = packages.at(-1);
    if ('fields' in line) above?.types.push(typeOf(line, above.name));
    else packages.push({ ...line, types: [] });
  }
  return packages;
}

function typeOf({ name, fields, kind, atomic, union }: TypeLine, packageName: string): TypeModel {
  return {
    name,
    description: '',
    fields: fields.map((field) => fieldOf(field, packageName)),
    isKind: kind === true,
    isAtomic: atomic === true,
    union: union ?? null,
  };
}

function fieldOf([json, number, word, extras = {}]: FieldRecord, packageName: string): FieldModel {
  const { omitEmpty = false, omitZero = false, inline = false, required = false, ...rest } = extras;
  const { enum: values = null, ...merge } = rest;
  const type = word.replace(/^([*[\]{}]*)\./, `$1${packageName}.`);
  return { json, number, type, omitEmpty, omitZero, inline, required, values, merge, description: '' };
}
