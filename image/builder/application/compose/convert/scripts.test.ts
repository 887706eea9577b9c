/** Runs the scripts of init containers with Debian's BusyBox. */
import { execFile } from 'node:child_process';
import {
  chownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import t, { type Test } from 'tap';
import { debianFiles } from '../../../packages/testing/debian-programs.ts';
import { listensOnAny, prepareClaims, requireForeignClaims, seedClaim, toolsFolder } from './scripts.ts';

t.setTimeout(300_000);
const run = promisify(execFile);
const busybox = path.join(await debianFiles('busybox-static'), 'usr/bin/busybox');
const asRoot = { skip: process.getuid?.() === 0 ? false : 'needs root to change owners' };

async function openClaim(t: Test) {
  const folder = t.testdir({
    tools: {},
    claim: { 'lost+found': {} },
    image: { 'a b': 'first', inner: { c: 'c' } },
    other: { 'a b': 'other' },
  });
  const at = (name: string) => path.join(folder, name);
  await run(busybox, ['--install', '-s', at('tools')]);
  const script = (text: string, ...args: string[]) =>
    run(busybox, ['sh', '-c', text.replaceAll(toolsFolder, at('tools')), 'script', ...args]);
  const prepare = (service: string, how: string, target: string, user = '') =>
    script(prepareClaims, service, user, how, at('claim'), 'data', at(target), 'other proxy web');
  return { at, script, prepare, read: (name: string) => readFileSync(at(`claim/data/${name}`), 'utf8') };
}

t.test('an empty volume gets the files and owner of the first image that has them', asRoot, async (t) => {
  const { at, prepare, read } = await openClaim(t);
  chownSync(at('image'), 70, 71);
  await prepare('proxy', 'fill', 'missing');
  const { ino } = statSync(at('claim/data'));
  await prepare('web', 'fill', 'image');
  t.has(statSync(at('claim/data')), { uid: 70, gid: 71, ino }, 'the proxy’s mount sees the files too');
  t.equal(read('inner/c'), 'c');
  writeFileSync(at('claim/data/a b'), 'changed');
  await Promise.all([prepare('web', 'fill', 'image'), prepare('other', 'fill', 'other')]);
  t.equal(read('a b'), 'changed');
});

t.test('an interrupted copy is repeated, and other services wait for it', asRoot, async (t) => {
  const { at, prepare, read } = await openClaim(t);
  mkdirSync(at('claim/data'));
  mkdirSync(at('claim/new-web'));
  writeFileSync(at('claim/new-web/a b'), 'fi');
  writeFileSync(at('claim/compose-volume'), '');
  symlinkSync('web', at('claim/filling'));
  const other = prepare('other', 'fill', 'other').then(() => read('a b'));
  await prepare('web', 'fill', 'image');
  t.equal(await other, 'first');
  t.equal(lstatSync(at('claim/filling'), { throwIfNoEntry: false }), undefined);
});

t.test('a new folder is writable for the service, and a used one stays as it is', asRoot, async (t) => {
  const { at, prepare } = await openClaim(t);
  await prepare('db', 'own', 'image', '70:0');
  t.strictSame([readdirSync(at('claim/data')), statSync(at('claim/data')).uid], [[], 70]);
  writeFileSync(at('claim/data/rows'), '');
  await prepare('backup', 'own', 'image', '80:0');
  t.equal(statSync(at('claim/data')).uid, 70);
});

t.test('shipped content fills only a new claim', asRoot, async (t) => {
  const { at, script, prepare, read } = await openClaim(t);
  await script(seedClaim, at('image'), at('claim'));
  await prepare('web', 'own', 'missing', '70:0');
  t.equal(statSync(at('claim/data/inner/c')).uid, 70);
  await script(seedClaim, at('other'), at('claim'));
  t.equal(read('a b'), 'first');
  t.strictSame(readdirSync(at('claim')), ['compose-volume', 'data', 'lost+found']);
});

t.test('a new volume gets an image’s files even if another service has written first', asRoot, async (t) => {
  const { at, prepare, read } = await openClaim(t);
  await prepare('proxy', 'fill', 'missing');
  writeFileSync(at('claim/data/a b'), 'written');
  await prepare('web', 'fill', 'image');
  t.strictSame([read('a b'), read('inner/c')], ['written', 'c']);
  rmSync(at('claim/data/inner'), { recursive: true });
  for (const service of ['web', 'other', 'later']) await prepare(service, 'fill', 'image');
  t.strictSame(readdirSync(at('claim/data')), ['a b'], 'deleted files do not return');
});

t.test('a claim with the other layout stops its service', asRoot, async (t) => {
  const { at, script, prepare } = await openClaim(t);
  writeFileSync(at('claim/rows'), '');
  await t.resolves(script(requireForeignClaims, at('claim')));
  await t.rejects(prepare('web', 'fill', 'image'), /mark its volume as external/);
  rmSync(at('claim/rows'));
  await prepare('web', 'fill', 'image');
  await t.rejects(
    script(requireForeignClaims, at('claim')),
    /the PVC claim has its files in the folder data/,
  );
});

t.test('a volume that stays empty needs no room at later starts', asRoot, async (t) => {
  const { at, prepare } = await openClaim(t);
  mkdirSync(at('empty'));
  chownSync(at('empty'), 70, 71);
  await prepare('web', 'fill', 'empty');
  const { mtimeMs } = statSync(at('claim'));
  await prepare('web', 'fill', 'empty');
  t.equal(statSync(at('claim')).mtimeMs, mtimeMs, 'no file was created, which a full disk would refuse');
  t.has(statSync(at('claim/data')), { uid: 70, gid: 71 });
});

t.test('listensOnAny passes if one of the ports is open beyond loopback', async (t) => {
  const { script } = await openClaim(t);
  const probe = (local: string, state = '0A') => {
    const line = `   0: ${local} 00000000:0000 ${state} 00000000:00000000`;
    return script(
      `echo '${line}' | ${listensOnAny([1, 80])[2]!.replace('/proc/net/tcp /proc/net/tcp6', '')}`,
    );
  };
  for (const local of ['00000000:0050', '07012A0A:0001', `${'0'.repeat(32)}:0050`])
    await t.resolves(probe(local));
  for (const local of [
    '00000000:0051',
    '0100007F:0050',
    `${'0'.repeat(24)}01000000:0050`,
    `${'0'.repeat(16)}FFFF00000100007F:0050`,
  ])
    await t.rejects(probe(local));
  await t.rejects(probe('07012A0A:0050', '01'), 'a connection is no listener');
});
