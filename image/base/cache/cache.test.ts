import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { type Cache, cached, cacheKey, dropOwnResults, openCache } from './cache.ts';
import { markUsed } from './last-use.ts';
import { sweepCache } from './sweep.ts';
import { takeTurn } from './turn.ts';

t.test('openCache follows XDG_CACHE_HOME', async (t) => {
  t.equal(openCache({ XDG_CACHE_HOME: '/x' }).directory, '/x/trivet');
  t.match(openCache({}).directory, /\/\.cache\/trivet$/);
});

t.test('cached makes a result only once', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  let made = 0;
  const make = async (directory: string): Promise<void> => {
    made += 1;
    writeFileSync(path.join(directory, 'result'), String(made));
  };
  const first = await cached(cache, 'stage', cacheKey('a'), make);
  const second = await cached(cache, 'stage', cacheKey('a'), make);
  t.equal(first, second);
  t.equal(readFileSync(path.join(second, 'result'), 'utf8'), '1');
  t.not(await cached(cache, 'stage', cacheKey('b'), make), first);
});

t.test('cached closes the cache to other users, also an existing one', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir({ trivet: {} }) });
  chmodSync(cache.directory, 0o755);
  await cached(cache, 'images', cacheKey('a'), async () => {
    t.equal(statSync(cache.directory).mode & 0o777, 0o700);
  });
});

t.test('dropOwnResults keeps what is recent, of another stage, or used by another process', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const use = (key: string, stage = 'edits') => cached(cache, stage, key, async () => {});
  const useElsewhere = (result: string): void => utimesSync(result, 1000, 1000);
  await use('old');
  await use('old');
  await use('recent');
  const other = await use('old', 'other');
  useElsewhere(await use('shared'));
  useElsewhere(await use('shared earlier'));
  await use('shared earlier');
  await sleep(5);
  const before = Date.now() - 1;
  await use('recent');
  await dropOwnResults(['edits'], before);
  t.strictSame(readdirSync(path.join(cache.directory, 'edits')), ['recent', 'shared', 'shared earlier']);
  t.ok(existsSync(other));
});

t.test('cached leaves no files after a failure', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const fail = async (directory: string): Promise<void> => {
    writeFileSync(path.join(directory, 'half'), '');
    throw new Error('no');
  };
  await t.rejects(cached(cache, 'stage', 'key', fail), /no/);
  t.same(readdirSync(path.join(cache.directory, 'stage')), []);
});

t.test('cached makes one result if two builds need it at the same time', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  let made = 0;
  const make = async (directory: string): Promise<void> => {
    made += 1;
    await sleep(50);
    writeFileSync(path.join(directory, 'result'), 'same');
  };
  const [one, other] = await Promise.all([cached(cache, 's', 'k', make), cached(cache, 's', 'k', make)]);
  t.equal(one, other);
  t.equal(made, 1);
  t.same(readdirSync(path.join(cache.directory, 's')), ['k']);
});

t.test('cached does not wait for a build that was killed', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir({ trivet: { s: { '.k.turn': '' } } }) });
  utimesSync(path.join(cache.directory, 's/.k.turn'), 1000, 1000);
  t.match(await cached(cache, 's', 'k', async () => {}), /k$/);
  t.same(readdirSync(path.join(cache.directory, 's')), ['k']);
});

t.test('cached deletes the least recently used results, but none that may be in use', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const make = (key: string): Promise<string> =>
    cached(cache, 'stage', key, async (directory) => writeFileSync(path.join(directory, 'r'), ''));
  const directories: string[] = [];
  for (let key = 1; key <= 14; key += 1) directories.push(await make(String(key)));
  t.equal(
    directories.filter((directory) => existsSync(directory)).length,
    14,
    'results that were used just now are kept, even if there are more than twelve',
  );
  for (const [index, directory] of directories.entries()) utimesSync(directory, 1000 + index, 1000 + index);
  await make('15');
  t.same(
    directories.map((directory) => existsSync(directory)),
    directories.map((_, index) => index >= 3),
    'the twelve most recently used results are kept',
  );
});

t.test('cached keeps a new result, even if the date of its directory is old', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const result = await cached(cache, 'stage', 'key', async (directory) => {
    writeFileSync(path.join(directory, 'file'), '');
    // Set an old date, as dpkg-deb does when it unpacks a package.
    utimesSync(directory, 1000, 1000);
    await sweepCache(cache);
  });
  t.same(readdirSync(result), ['file'], 'a sweep of the cache keeps the unfinished result');
  t.ok(
    Date.now() - statSync(result).mtimeMs < 60_000,
    'the date of the directory is the time of its last use',
  );
});

/** Makes a stage with thirteen results, named 0 to 12. All are old, and 0 is the oldest. */
function makeFullStage(cache: Cache): string {
  const stage = path.join(cache.directory, 'stage');
  for (let key = 0; key <= 12; key += 1) {
    mkdirSync(path.join(stage, String(key)), { recursive: true });
    utimesSync(path.join(stage, String(key)), 1000 + key, 1000 + key);
  }
  return stage;
}

t.test('cached accepts that another build deletes a result after it was listed', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const stage = makeFullStage(cache);
  // Like a deleted result, a link without a target is listed and then not found.
  symlinkSync('nowhere', path.join(stage, 'deleted'));
  await cached(cache, 'stage', 'new', async () => {});
  t.same(
    ['0', '1', '2', 'new'].map((key) => existsSync(path.join(stage, key))),
    [false, false, true, true],
  );
});

t.test('cached keeps an old result that another build begins to use after it was listed', async (t) => {
  const cache = openCache({ XDG_CACHE_HOME: t.testdir() });
  const stage = makeFullStage(cache);
  const otherBuild = await takeTurn(path.join(stage, '.0.turn'));
  const making = cached(cache, 'stage', 'new', async () => {});
  // Result 1 is deleted first. So when it is gone, result 0 has been listed as old.
  for (let tries = 0; tries < 1000 && existsSync(path.join(stage, '1')); tries += 1) await sleep(10);
  t.notOk(existsSync(path.join(stage, '1')));
  t.ok(await markUsed(path.join(stage, '0')));
  await otherBuild[Symbol.asyncDispose]();
  await making;
  t.ok(existsSync(path.join(stage, '0')));
  t.same(
    readdirSync(stage).filter((name) => name.startsWith('.')),
    [],
    'no lock and no deleted result is left',
  );
});
