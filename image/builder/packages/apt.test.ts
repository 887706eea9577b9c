import { existsSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { holdLists, openApt, updateLists } from './apt.ts';
import { resolvePackages } from './resolve.ts';
import { mockHost, startMirror } from './testing/mock-mirror.ts';

t.setTimeout(300_000);

async function setUp(t: Test) {
  const mirror = await startMirror(t);
  const { cache, mirrors } = mockHost(t);
  const open = async (variables = {}, withBackports = false) => ({
    ...(await openApt(cache, 'amd64', ['main'], withBackports)),
    mirrors: mirrors({ ...mirror.variables, ...variables }),
  });
  return { ...mirror, cache, open };
}

function stanza(name: string, version: number, pool = 'pool', more = ''): string {
  return `Package: ${name}\nVersion: ${version}\nArchitecture: amd64\n${more}Filename: ${pool}/${name}.deb\nSize: 1\nSHA256: ${String(version).repeat(64)}\n\n`;
}

t.test("Debian's apt prefers security updates, and takes backports only on request", async (t) => {
  const { open, publish } = await setUp(t);
  await publish('debian', 'trixie', {
    list: stanza('alpha', 1, 'pool', 'Depends: beta\n') + stanza('beta', 1),
  });
  await publish('security', 'trixie-security', { list: stanza('beta', 2, 'pool/updates') });
  await publish('debian', 'trixie-backports', { list: stanza('alpha', 3), fields: ['NotAutomatic: yes'] });
  const apt = await open({}, true);
  // The mock has no apt, so take the real one.
  const { program } = await updateLists(await openApt(openCache(), hostArchitecture.debian), false);
  const state = { ...(await updateLists(apt, false)), program, digest: apt.directory };
  writeFileSync(path.join(apt.directory, 'state.json'), JSON.stringify(state));
  const resolve = async (name: string) =>
    (await resolvePackages(apt, openCache(), [name])).map(
      (item) => `${item.name} ${item.version} ${item.archive}`,
    );
  t.strictSame(await resolve('alpha'), ['alpha 1 debian', 'beta 2 debian-security']);
  t.strictSame(await resolve('alpha/trixie-backports'), ['alpha 3 debian']);
  await t.rejects(resolve('gamma'), /apt cannot find.*gamma/s);
});

t.test('updateLists refuses a list that differs from its signed digest', async (t) => {
  const { open, files } = await setUp(t);
  files.set('/debian/dists/trixie/main/binary-amd64/Packages.gz', gzipSync(stanza('alpha', 1)));
  await t.rejects(updateLists(await open(), false), /trixie\/main\/binary-amd64 .*digest differs/);
  await t.rejects(updateLists(await open(), true), { code: 'offline' });
});

t.test('updateLists refuses expired lists, or warns each time if they are allowed', async (t) => {
  const { open, publish } = await setUp(t);
  await publish('security', 'trixie-security', { fields: ['Valid-Until: Sat, 04 Jan 2020 00:00:00 UTC'] });
  for (const offline of [false, true])
    t.match((await updateLists(await open({ TRIVET_ALLOW_EXPIRED_LISTS: '1' }), offline)).warnings, [
      /expired on 2020-01-04/,
    ]);
  await t.rejects(updateLists(await open(), false), /trixie-security .* expired on 2020-01-04.*clock/);
});

t.test('updateLists keeps fresh lists, unless the settings have changed', async (t) => {
  const { open, files } = await setUp(t);
  const archives = async (variables = {}) =>
    Object.keys((await updateLists(await open(variables), false)).dates);
  t.strictSame(await archives({ TRIVET_SECURITY_MIRROR: 'none' }), ['debian']);
  t.strictSame(await archives(), ['debian', 'debian-security']);
  const sources = path.join((await open()).directory, 'sources.list');
  const before = statSync(sources).mtimeMs;
  files.clear();
  t.strictSame(await archives(), ['debian', 'debian-security']);
  t.equal(statSync(sources).mtimeMs, before, "files that another build's apt may be reading stay unchanged");
});

t.test('updateLists and resolvePackages wait while another build holds the package lists', async (t) => {
  const { open, cache } = await setUp(t);
  const apt = await open();
  const otherBuild = await holdLists(apt);
  const results = Promise.allSettled([updateLists(apt, true), resolvePackages(apt, cache, ['alpha'])]);
  // Without the lock, each of the two calls would fail within this time, because there are no lists.
  await sleep(500);
  t.notOk(existsSync(path.join(cache.directory, 'resolved')), 'resolvePackages has not begun');
  writeFileSync(path.join(apt.directory, 'state.json'), JSON.stringify({ program: [] }));
  await otherBuild[Symbol.asyncDispose]();
  const [updated, resolved] = await results;
  t.equal(updated.status, 'fulfilled', 'updateLists sees the lists that the other build has fetched');
  t.match(resolved, { reason: { message: /apt cannot find/ } }, 'resolvePackages continues');
});
