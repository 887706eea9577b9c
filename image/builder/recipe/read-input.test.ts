import path from 'node:path';
import t from 'tap';
import { readInput } from './read-input.ts';

await t.test('only the comments of a YAML file may have another encoding', async (t) => {
  const comment = Buffer.from('# Küche\nname: a\n', 'latin1');
  const folder = t.testdir({
    'a.yaml': comment,
    'a.YML': comment,
    'a.yaml.txt': comment,
    'value.yaml': Buffer.from('# Küche\nname: Küche\n', 'latin1'),
    'sites.csv': comment,
  });
  const read = (name: string) => readInput(path.join(folder, name), { what: 'The file', code: 'recipe' });
  for (const name of ['a.yaml', 'a.YML', 'a.yaml.txt']) t.equal(await read(name), '# K\uFFFDche\nname: a\n');
  await t.rejects(read('value.yaml'), /value\.yaml, line 2: this file is not UTF-8/);
  await t.rejects(read('sites.csv'), /sites\.csv, line 1: this file is not UTF-8/);
});
