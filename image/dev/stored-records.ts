/**
 * Finds the declared records (`runtime/base/records/record.ts`), and formats the page that lists them and
 * the list of their schemas. `references.ts` writes both.
 */
import { hash } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { describePlace, type StoredRecord } from '../../runtime/base/records/record.ts';
import { formatTable } from './tables.ts';

export type AnyRecord = StoredRecord<unknown>;

export const schemasFile = 'image/dev/testing/record-schemas.txt';

/**
 * Imports the modules that declare records, and returns the records in the order of their places.
 * @throws Error if a record is not exported, or has the place of another
 */
export async function findRecords(
  folder = path.resolve(import.meta.dirname, '../../runtime'),
): Promise<readonly AnyRecord[]> {
  const records = new Map<string, AnyRecord>();
  for (const name of globSync('**/*.ts', { cwd: folder, exclude: ['**/*.test.ts', '**/testing', 'tests'] })) {
    const file = path.join(folder, name);
    const count = readFileSync(file, 'utf8').match(/(?<!function )\bdefineRecord[(<]/g)?.length ?? 0;
    if (count === 0) continue;
    const exported = Object.values(await import(file)).filter(isRecord);
    if (exported.length < count) throw new Error(`${name} must export each of its records.`);
    for (const record of exported) {
      const place = describePlace(record.place);
      if ((records.get(place) ?? record) !== record)
        throw new Error(`${name} declares a second record for the ${place}.`);
      records.set(place, record);
    }
  }
  return [...records].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, record]) => record);
}

function isRecord(value: unknown): value is AnyRecord {
  return typeof value === 'object' && value !== null && 'whenDamaged' in value && 'decode' in value;
}

export function formatRecordsPage(records: readonly AnyRecord[]): string {
  const rows = records.map(({ title, place, version, whenDamaged }) => [
    title,
    describePlace(place).replace(/\S+$/, '`$&`'),
    String(version),
    whenDamaged === 'useEmpty'
      ? 'It counts as missing.'
      : whenDamaged.advice.replace(/kubectl .*[^.]/, '`$&`').replace(/"(trivet [^"]+)"/g, '`$1`'),
  ]);
  return `# Stored data

This page lists the JSON records that Trivet stores for itself. ConfigMaps and Secrets are in \`kube-system\`, and are
named as \`NAME/KEY\`. Keys are in the datastore. Files are in the data directory, unless their path is absolute.
Capitals stand for a part that varies.

<!-- Generated from the declarations by \`node image/dev/references.ts\`. -->

${formatTable([['Record', 'Place', 'Version', 'If it is damaged'], ...rows])}`;
}

/** One line for each record. The hash does not cover refinements, transforms and custom checks. */
export function formatSchemas(records: readonly AnyRecord[]): string {
  const lines = records.map(({ place, version, schema }) => {
    const json = JSON.stringify(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }));
    return `${hash('sha256', json).slice(0, 12)} ${version} ${describePlace(place)}\n`;
  });
  return lines.join('');
}
