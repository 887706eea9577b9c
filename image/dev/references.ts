/**
 * Writes the pages of `docs/` that list all fields of recipes and of a machine's configuration. The tables
 * come from the descriptions in the schemas. Editors show the same descriptions. Also writes the list of
 * locked npm packages, the lists of stored records, and the numbers of product lines.
 *
 *   node image/dev/references.ts
 */

import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { settableFields } from '../../runtime/config/cluster-settings.ts';
import { configSchema } from '../../runtime/config/schema.ts';
import { lockFile } from '../builder/binary/locked-package.ts';
import { formatMemoryTable } from '../builder/recipe/memory-table.ts';
import { recipeFields } from '../builder/recipe/schema.ts';
import { formatLockedPackages } from './locked-packages.ts';
import { formatPortTable } from './port-table.ts';
import { withProblemCodes } from './problem-codes.ts';
import { formatProductLines, linesFile } from './product-lines.ts';
import { readSources } from './sources.ts';
import { findRecords, formatRecordsPage, formatSchemas, schemasFile } from './stored-records.ts';
import { formatTable } from './tables.ts';

const checkout = path.resolve(import.meta.dirname, '../..');

/** The parts of a JSON schema that the tables show. */
interface Field {
  readonly description?: string;
  /** In a list, the usual form comes before the short forms. */
  readonly type?: string | readonly string[];
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Field[];
  readonly items?: Field;
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Field>>;
  readonly required?: readonly string[];
}

interface Row {
  /** The full name, such as `network.interfaces[].name`. */
  readonly name: string;
  readonly field: Field;
  readonly isRequired: boolean;
}

/** Sections of a recipe that have the fields of a machine's configuration. */
const sharedSections = ['cluster', 'operators', 'node', 'agent', 'addons'];

/** Sections that only the image and `trivet install` set. */
const internalSections = ['containers'];

const records = await findRecords();

/** The content of each generated page, by its path in the checkout. */
export const referencePages: Readonly<Record<string, () => string>> = {
  [lockFile]: () => formatLockedPackages(readFileSync(path.join(checkout, 'package-lock.json'), 'utf8')),
  // Only two tables of this page are generated.
  'docs/requirements.md': () =>
    readFileSync(path.join(checkout, 'docs/requirements.md'), 'utf8')
      .replace(/^\| Part \| MiB .*(\n\|.*)*/m, formatMemoryTable)
      .replace(/^\| Port \| From .*(\n\|.*)*/m, formatPortTable),
  'docs/recipe-fields.md': () => {
    const fields = fieldsOf(recipeFields);
    const shared = Object.fromEntries(
      sharedSections.map((name) => [name, withoutFields(fields[name] ?? {})]),
    );
    return `# All fields of a recipe

[recipes.md](recipes.md) explains recipes. In the names, a dot separates a map from its fields, and \`[]\` stands for
each item of a list. The fields of \`cluster\`, \`operators\`, \`node\`, \`addons\` and \`agent\` are in [settings.md](settings.md).
\`agent\` may have the sections ${Object.keys(fields.agent?.properties ?? {})
      .map((name) => `\`${name}\``)
      .join(', ')}.

${generated}

${formatSections({ ...fields, ...shared }, ['name', 'architecture', 'target'])}`;
  },
  [linesFile]: () => formatProductLines(readSources(checkout)),
  'docs/stored-data.md': () => formatRecordsPage(records),
  [schemasFile]: () => formatSchemas(records),
  'docs/troubleshooting.md': () =>
    withProblemCodes(readFileSync(path.join(checkout, 'docs/troubleshooting.md'), 'utf8')),
  'docs/settings.md': () => `# All settings of a machine

These are the fields of \`trivet.yaml\`. [configuration.md](configuration.md) lists the other places for them. In the
names, a dot separates a map from its fields, and \`[]\` stands for each item of a list.

${generated}

${formatSections(fieldsOf(configSchema))}
## Settings for all nodes

\`trivet config set NAME VALUE\` changes these settings on every node of the cluster. They override all other sources.

${formatTable([
  ['Name', 'Takes effect'],
  ...Object.entries(settableFields).map(([name, when]) => [
    `\`${name}\``,
    when === 'now' ? 'at once' : 'when a node starts again',
  ]),
])}`,
};

const generated =
  '<!-- Generated from the schemas by `node image/dev/references.ts`. Change the descriptions there. -->';

function fieldsOf(schema: z.ZodType): Readonly<Record<string, Field>> {
  const { properties } = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) as Field;
  return Object.fromEntries(
    Object.entries(properties ?? {}).filter(([name]) => !internalSections.includes(name)),
  );
}

/** Returns the field without its nested fields, so that it becomes one row. */
function withoutFields({ properties: _, items, ...field }: Field): Field {
  return items === undefined ? field : { ...field, items: { type: 'object' } };
}

/** Formats the simple fields as one table, and each map or list of maps as a section with its own table. */
function formatSections(fields: Readonly<Record<string, Field>>, required: readonly string[] = []): string {
  const rows = Object.entries(fields).map(([name, field]) => ({
    name,
    field,
    isRequired: required.includes(name),
  }));
  const simple = rows.filter((row) => innerRows(row).length === 0);
  const sections = rows
    .filter((row) => innerRows(row).length > 0)
    .map((row) => `## ${row.name}\n\n${row.field.description ?? ''}\n\n${formatRows(innerRows(row))}`);
  return [...(simple.length > 0 ? [formatRows(simple)] : []), ...sections].join('\n');
}

/**
 * Returns the fields below a map or list of maps. Returns an empty list if none of these fields has a
 * description, because that means that they are defined by Kubernetes.
 */
function innerRows({ name, field }: Row): readonly Row[] {
  const isList = field.items !== undefined && field.properties === undefined;
  const { properties = {}, required = [] } = isList ? (field.items ?? field) : field;
  if (Object.values(properties).every(({ description }) => description === undefined)) return [];
  return Object.entries(properties).flatMap(([key, inner]) => {
    const row = {
      name: `${name}${isList ? '[]' : ''}.${key}`,
      field: inner,
      isRequired: required.includes(key),
    };
    return [row, ...innerRows(row)];
  });
}

function formatRows(rows: readonly Row[]): string {
  return formatTable([
    ['Field', 'Type', 'Default', 'Meaning'],
    ...rows.map(({ name, field, isRequired }) => [
      `\`${name}\``,
      formatType(field),
      isRequired ? 'required' : formatDefault(field.default),
      field.description ?? '',
    ]),
  ]);
}

function formatType(field: Field): string {
  if (typeof field.type === 'object') return formatType({ ...field, type: field.type[0] ?? '' });
  if (field.anyOf) return field.anyOf.map(formatType).join(', or ');
  const choices =
    (field.enum && [...new Map(field.enum.map((one) => [String(one), one])).values()]) ??
    (field.const === undefined ? [] : [field.const]);
  if (choices.length > 0) return choices.map((choice) => `\`${choice}\``).join(', ');
  if (field.type === 'array') {
    const item = formatType(field.items ?? {});
    return `list of ${item.replaceAll(/(?<!`)\b(map|string)\b/g, '$1s')}`;
  }
  if (field.type === 'integer' || field.type === 'number') return `${field.type}${formatLimits(field)}`;
  return field.type === 'object' ? 'map' : (field.type ?? 'any');
}

function formatLimits({ minimum, exclusiveMinimum, maximum }: Field): string {
  const highest = maximum === Number.MAX_SAFE_INTEGER ? undefined : maximum;
  if (minimum !== undefined && highest !== undefined) return `, ${minimum} to ${highest}`;
  if (minimum !== undefined) return `, at least ${minimum}`;
  const above = exclusiveMinimum === undefined ? '' : `, above ${exclusiveMinimum}`;
  return highest === undefined ? above : `${above}, at most ${highest}`;
}

function formatDefault(value: unknown): string {
  if (value === undefined || value === '' || JSON.stringify(value) === '{}') return '';
  if (Array.isArray(value)) return `\`[${value.join(', ')}]\``;
  return `\`${typeof value === 'string' ? value : JSON.stringify(value)}\``;
}

if (import.meta.main) writeReferences();

export function writeReferences(): void {
  for (const [file, page] of Object.entries(referencePages)) {
    const before = readIfPresent(path.join(checkout, file));
    const after = page();
    if (before !== after) writeFileSync(path.join(checkout, file), after);
    console.log(`${file}${before === after ? ' is up to date' : ' is written'}`);
  }
}

function readIfPresent(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}
