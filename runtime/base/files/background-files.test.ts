import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { BackgroundFiles } from './background-files.ts';

t.test('BackgroundFiles carries out writes and deletions in order, also after a failure', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-files-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const files = new BackgroundFiles();
  const file = path.join(directory, 'key');
  const failed = files.write(path.join(directory, 'missing', 'key'), 'x');
  const all = [files.write(file, 'first'), files.remove(file), files.write(file, 'second')];
  t.notOk(existsSync(file), 'nothing is written before the calls return');
  await t.rejects(failed, { code: 'ENOENT' });
  await Promise.all(all);
  t.equal(readFileSync(file, 'utf8'), 'second');
  t.equal(statSync(file).mode & 0o777, 0o600);
  await files.remove(file);
  await files.remove(file);
  t.notOk(existsSync(file));
});
