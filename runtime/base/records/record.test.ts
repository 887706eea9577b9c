import t from 'tap';
import * as z from 'zod';
import { defineRecord } from './record.ts';

const declaration = {
  title: 'the orders',
  place: { file: 'orders.json' },
  version: 1,
  schema: z.object({ count: z.int(), note: z.string().default('') }),
  empty: null,
  whenDamaged: 'useEmpty',
} as const;
const lenient = defineRecord(declaration);
const strict = defineRecord({ ...declaration, whenDamaged: { advice: 'Restore a backup.' } });
const second = defineRecord({ ...declaration, version: 2 });

t.test('decode returns the current form, or the empty value if nothing is stored', async (t) => {
  t.strictSame(strict.decode(Buffer.from('{"count":1}')), { count: 1, note: '' });
  t.equal(strict.decode(null), null);
  t.equal(strict.encode({ count: 1, note: 'a' }), '{"count":1,"note":"a"}');
});

t.test('a damaged record follows its declaration, and the message has no value', async (t) => {
  for (const text of ['', '{"count":', 'null', '{"count":"sesame"}']) {
    t.equal(lenient.decode(text), null);
    t.throws(() => strict.decode(text), {
      code: 'damagedRecord',
      message:
        /^Trivet cannot read the orders \(file orders.json\), because it is damaged. Restore a backup.$/,
    });
  }
});

t.test('a record of another version never counts as empty', async (t) => {
  const text = second.encode({ count: 1, note: '' });
  t.strictSame(second.decode(text), { count: 1, note: '' });
  t.throws(() => lenient.decode(text), { code: 'otherVersion', message: /format 2. Update this machine/ });
  t.throws(() => second.decode('{"count":1}'), { code: 'otherVersion', message: /format 1. It is migrated/ });
});
