import { existsSync, readFileSync, rmSync } from 'node:fs';
import t, { type Test } from 'tap';
import { fetchPackages, packageFile } from './fetch.ts';
import { mockHost, mockPackage, serve, startMirror } from './testing/mock-mirror.ts';

t.setTimeout(180_000);
const alpha = mockPackage('alpha');

async function setUp(t: Test) {
  const mirror = await startMirror(t);
  const { cache, mirrors } = mockHost(t);
  const fetch = (variables = {}, dates = {}) =>
    fetchPackages(cache, [alpha, alpha], {
      offline: false,
      dates,
      apt: async () => ({ mirrors: mirrors({ ...mirror.variables, ...variables }) }),
    });
  return { ...mirror, fetch, file: packageFile(cache, alpha) };
}

t.test('fetchPackages fetches a package with the right digest, and only once', async (t) => {
  const { files, fetch, file } = await setUp(t);
  files.set('/debian/pool/alpha.deb', 'alpha');
  t.equal(await fetch(), 1);
  t.equal(readFileSync(file, 'utf8'), 'alpha');
  files.clear();
  t.equal(await fetch(), 0);
});

t.test('fetchPackages refuses a file with a wrong digest, and does not keep it', async (t) => {
  const { files, fetch, file } = await setUp(t);
  files.set('/debian/pool/alpha.deb', 'omega');
  await t.rejects(fetch(), {
    code: 'packages',
    message: /^The package alpha 1 from the mirror is not the expected file/,
  });
  t.notOk(existsSync(file));
});

t.test('fetchPackages repeats a broken download, and reports a mirror that stays broken', async (t) => {
  const { fetch, files } = await setUp(t);
  await t.rejects(fetch({ TRIVET_MIRROR: await serve(t, ({ socket }) => socket.destroy()) }), {
    code: 'packages',
    message: /Check the network/,
  });
  let tries = 0;
  const url = await serve(t, ({ url = '', socket }, response) => {
    if (files.has(url) || ++tries > 1) response.end(files.get(url) ?? 'alpha');
    else response.writeHead(200, { 'content-length': 5 }).write('al', () => socket.destroy());
  });
  t.equal(await fetch({ TRIVET_MIRROR: `${url}/debian` }), 1);
});

t.test('fetchPackages takes a dropped package from the snapshot archive', async (t) => {
  const { url, files, fetch, file } = await setUp(t);
  const [snapshot, dates] = [{ TRIVET_SNAPSHOT: `${url}/` }, { debian: '2026-01-31T20:00:00.000Z' }];
  await t.rejects(fetch(), /alpha 1 is no longer on the mirror.*--snapshot.*--inputs.*without --lock/);
  await t.rejects(fetch(snapshot, dates), /alpha 1 is not in the snapshot archive/);
  const state = '/archive/debian/20260201T020000Z';
  files.set(`${state}/pool/alpha.deb`, 'omega');
  await t.rejects(fetch(snapshot, dates), /from the snapshot archive is not the expected file/);
  files.set(`${state}/pool/alpha.deb`, 'alpha');
  t.equal(await fetch(snapshot, dates), 1, 'from a state after the date of the lists');
  rmSync(file);
  await t.rejects(fetch(snapshot), /Add the time of the first build/);
  t.equal(
    await fetch({ TRIVET_SNAPSHOT: `${url}${state}`, TRIVET_MIRROR: '' }),
    1,
    'without dates, and without any mirror',
  );
});
