import { openSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../cache/cache.ts';
import { openApt } from './apt.ts';

t.setTimeout(180_000);

t.test("openApt never changes a file that another build's apt may be reading", async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const { directory } = await openApt(cache, 'amd64');
  const dates = (): bigint[] =>
    ['status', 'apt.conf'].map((name) => statSync(path.join(directory, name), { bigint: true }).mtimeNs);
  const before = dates();
  const sources = path.join(directory, 'sources.list');
  const expected = readFileSync(sources, 'utf8');
  writeFileSync(sources, 'an earlier mirror');
  const reader = openSync(sources, 'r');
  await openApt(cache, 'amd64');
  t.same(dates(), before, 'files with the right content are not written');
  t.equal(readFileSync(sources, 'utf8'), expected, 'a file with other content is replaced');
  t.equal(readFileSync(reader, 'utf8'), 'an earlier mirror', 'its reader sees the complete old content');
});
