import t from 'tap';
import { Report } from './report.ts';

t.test('Report prints the first failure of each file while its process runs', async (t) => {
  const lines: string[] = [];
  const hear = new Report((line) => lines.push(line)).follow({ files: ['a.ts', 'b.ts'], niceness: 0 });
  hear('# Subtest: a.ts\n    ok 1 - fine\n# Subtest: b.ts\n    not o');
  hear('k 1 - no row is lost\nnot ok 2 - b.ts\n');
  t.strictSame(lines, ['failing b.ts: no row is lost']);
});
