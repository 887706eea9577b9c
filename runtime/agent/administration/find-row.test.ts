import t from 'tap';
import type { Rows } from '../../admin/methods.ts';
import { components } from '../../components/runner/components.ts';
import { findRow } from './find-row.ts';

t.test('no method has two rows, so the role of one table never applies to another handler', async (t) => {
  for (const { folder } of components.filter(({ hasMethods }) => hasMethods)) {
    const rows: Rows = (await import(`../../components/${folder}/methods.ts`)).methods.rows;
    for (const [method, row] of Object.entries(rows)) t.equal(await findRow(method), row, method);
  }
});
