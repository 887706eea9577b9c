import t from 'tap';
import { formatProductLines } from './product-lines.ts';

t.test('formatProductLines counts each main folder, without tests and generated types', async (t) => {
  const lines = {
    'runtime/base/a.ts': 140,
    'runtime/base/a.test.ts': 900,
    'runtime/base/files/b.ts': 140,
    'runtime/base/testing/c.ts': 900,
    'runtime/kubernetes/api/schemas/generated/types/d.ts': 900,
    'runtime/kubernetes/node/e.ts': 1_020,
  };
  const sources = Object.entries(lines).map(([path, count]) => ({ path, text: '\n'.repeat(count) }));
  t.strictSame(formatProductLines(sources).split('\n').slice(1, -1), [
    '    300 runtime/base',
    '   1000 runtime/kubernetes/node',
    '   1300 all',
  ]);
});
