import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import * as z from 'zod';
import { defineRecord } from '../records/record.ts';
import { RecordFile } from './record-file.ts';

const record = defineRecord({
  title: 'the count',
  place: { file: 'count.json' },
  version: 1,
  schema: z.object({ count: z.int() }),
  empty: null,
  whenDamaged: 'useEmpty',
});

t.test('a damaged file is replaced', async (t) => {
  const name = path.join(t.testdir({ a: '{' }), 'a');
  const file = new RecordFile(name, record);
  t.equal(file.value, null);
  await file.write({ count: 1 });
  t.equal(readFileSync(name, 'utf8'), '{"count":1}');
});

t.test('the file of a later version is never overwritten', async (t) => {
  const name = path.join(t.testdir({ a: '{"recordVersion":2}' }), 'a');
  const file = new RecordFile(name, record);
  t.equal(file.value, null);
  await t.rejects(file.write({ count: 1 }), { code: 'otherVersion' });
  t.equal(readFileSync(name, 'utf8'), '{"recordVersion":2}');
});
