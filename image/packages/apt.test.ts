import { existsSync, openSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { openCache } from '../cache/cache.ts';
import { holdLists, openApt, updateLists } from './apt.ts';
import { resolvePackages } from './resolve.ts';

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

t.test('updateLists and resolvePackages wait while another build holds the package lists', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const apt = await openApt(cache, 'amd64');
  const otherBuild = await holdLists(apt);
  const updating = updateLists(apt, true);
  // The lists are empty, so apt finds no package.
  const resolving = resolvePackages(apt, cache, ['alpha']);
  const results = Promise.allSettled([updating, resolving]);
  // Without the lock, each of the two calls would end or reach the cache within this time.
  await sleep(500);
  t.notOk(existsSync(path.join(cache.directory, 'resolved')), 'resolvePackages has not begun');
  writeFileSync(path.join(apt.directory, 'updated'), 'by the other build');
  await otherBuild[Symbol.asyncDispose]();
  const [updated, resolved] = await results;
  t.equal(updated.status, 'fulfilled', 'updateLists sees the lists that the other build has fetched');
  t.match(resolved, { reason: { message: /apt cannot find/ } }, 'resolvePackages continues');
});
