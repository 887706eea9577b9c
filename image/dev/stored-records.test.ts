import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import * as z from 'zod';
import { defineRecord } from '../../runtime/base/records/record.ts';
import { type AnyRecord, findRecords, formatSchemas, schemasFile } from './stored-records.ts';

const checkout = path.resolve(import.meta.dirname, '../..');

t.test('no schema of a stored record has changed unnoticed', async (t) => {
  t.same(
    formatSchemas(await findRecords()).split('\n'),
    readFileSync(path.join(checkout, schemasFile), 'utf8').split('\n'),
    'If the new schema reads every stored value as before, and the previous release reads what it writes, ' +
      'run: node image/dev/references.ts. Otherwise first raise the version, and add a migration.',
  );
});

t.test('a new field changes the line of a record', async (t) => {
  const rest = {
    title: 'a',
    place: { file: 'a' },
    version: 1,
    empty: null,
    whenDamaged: 'useEmpty',
  } as const;
  const lineOf = (schema: z.ZodType) => formatSchemas([defineRecord({ ...rest, schema }) as AnyRecord]);
  t.equal(lineOf(z.object({ a: z.int() })), lineOf(z.object({ a: z.int() })));
  t.not(lineOf(z.object({ a: z.int() })), lineOf(z.object({ a: z.int(), b: z.int().optional() })));
});

const moduleWith = (start: string) => `
import { defineRecord } from '${path.join(checkout, 'runtime/base/records/record.ts')}';
${start} record = defineRecord({ place: { file: 'a' }, version: 1, whenDamaged: 'useEmpty' });`;

t.test('a record that is not exported is refused', async (t) => {
  await t.rejects(findRecords(t.testdir({ 'a.ts': moduleWith('const') })), /a\.ts must export/);
});

t.test('two records with one place are refused', async (t) => {
  const folder = t.testdir({ 'a.ts': moduleWith('export const'), 'b.ts': moduleWith('export const') });
  await t.rejects(findRecords(folder), /a second record for the file a/);
});
