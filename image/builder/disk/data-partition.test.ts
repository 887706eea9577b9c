import { readFileSync } from 'node:fs';
import t from 'tap';
import { minDataBytes } from './data-partition.ts';

t.test('minDataBytes is the minimum size that the device requires', async (t) => {
  const definition = readFileSync(new URL('../units/repart.d/50-data.conf', import.meta.url), 'utf8');
  t.match(definition, `\nSizeMinBytes=${minDataBytes / 2 ** 20}M\n`);
});
