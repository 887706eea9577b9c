import { readFileSync, renameSync, rmSync } from 'node:fs';
import t from 'tap';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import { idOf, makeReaderKey, type ReaderKey } from '../../../../runtime/components/fleet/format/keys.ts';
import { keySecretOf, parseSiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { maxOrderNumber } from '../../../../runtime/components/fleet/format/trust.ts';
import { keyRef } from '../../../../runtime/components/fleet/own-objects.ts';
import { CopyFiles } from '../../../../runtime/kubernetes/node/local-copy/copy-files.ts';
import { openTeam } from './testing/test-team.ts';

t.setTimeout(300_000);
const [orders, report] = ['orders/oslo.configuration', 'reports/oslo.report'];
const isSealedFor = (file: Buffer, { publicKey }: ReaderKey) => file.includes(`"${idOf(publicKey)}":`);
const unchecked = { isChecked: false };

t.test('a site enforces roles, and only publishers open configurations', async (t) => {
  const { owner, hire, cluster, server } = await openTeam(t);
  const [oslo, ada, vic] = [cluster('oslo'), await hire('ada', 'publisher'), await hire('vic', 'viewer')];
  await t.rejects(ada.send('configuration', 5), /newer keys or people.*git pull/);
  await ada.pull(owner).send('configuration', 5);
  t.equal(await oslo.run(), null);
  t.equal(await vic.sees(), 5, 'a publisher passes the list on');
  t.ok(isSealedFor(server.files.get(orders)!, (await ada.access()).reader));
  t.notOk(isSealedFor(server.files.get(orders)!, (await vic.access()).reader));
  await t.rejects(vic.send('configuration', 6), /needs the role publisher/);
  await t.rejects(ada.run('people remove vic'), /needs the role owner/);
  await vic.send('configuration', 6, unchecked);
  t.match(await oslo.run(), /vic has signed it, but has only the role viewer/);
  await vic.send('request', 6, unchecked);
  await t.rejects(oslo.requester(), /only the role viewer/);
  await ada.edit({ readers: [makeReaderKey().publicKey] });
  await t.rejects(ada.access(), /"readers" is not what fleet.key has signed/);
});

t.test('a withdrawn person can neither command a site nor read its new reports', async (t) => {
  const { owner, hire, cluster, server } = await openTeam(t);
  const [oslo, ada, laptop] = [cluster('oslo'), await hire('ada', 'publisher'), makeReaderKey()];
  oslo.operators = [{ key: laptop.publicKey }];
  await ada.pull(owner, 'reports.key').send('configuration', Number.MAX_SAFE_INTEGER);
  t.match(await oslo.run(), /above the limit/);
  const highest = maxOrderNumber(1);
  await ada.send('configuration', highest);
  await ada.send('request', highest);
  await oslo.run();
  t.equal(await oslo.requester(), 'ada');
  const backup = new Map(oslo.secrets);
  await ada.send('configuration', 7);
  await owner.run('people remove ada');
  t.has((await owner.access()).fleet.sites[0], { published: { revision: highest } }, 'the hidden revision');
  t.match(await owner.run('keys'), /oslo: The current list of people is not confirmed/);
  oslo.hasQuorum = false;
  await t.rejects(
    oslo.requester('node-2'),
    /not among the fleet’s people/,
    'a lone machine drops her waiting request',
  );
  await ada.send('configuration', highest + 1, unchecked);
  Object.assign(oslo, { hasQuorum: true, secrets: backup });
  t.match(await oslo.run(), /not among the fleet’s people/, 'despite an old list in datastore and bucket');
  t.match(await ada.sees(), /encrypted for another key/);
  t.notOk(isSealedFor(server.files.get(report)!, laptop));
  await owner.send('configuration', highest + 1);
  await oslo.run();
  t.equal(await owner.sees(), highest + 1);
});

t.test(
  'keys sync finishes an interrupted withdrawal, and keeps only what was published before',
  async (t) => {
    const { owner, hire, cluster, server } = await openTeam(t);
    const ada = await hire('ada', 'publisher');
    for (const name of ['oslo', 'rome']) await ada.send('configuration', 5, { name });
    server.refuse = (method, path) => (method === 'PUT' && path.endsWith('.configuration') ? 503 : null);
    await t.rejects(owner.run('people remove ada'), /2 of 2 sites lack it: trivet fleet keys sync/);
    server.refuse = () => null;
    await ada.send('configuration', 6, { name: 'rome' });
    await owner.run('keys sync');
    for (const name of ['oslo', 'rome']) t.equal(await cluster(name).run(), null);
    t.strictSame([await owner.sees(), await owner.sees('rome')], [5, 0]);
  },
);

t.test('--discard keeps a withdrawn person’s configuration from a site that was off', async (t) => {
  const { owner, hire, cluster } = await openTeam(t);
  await (await hire('ada', 'publisher')).send('configuration', 5);
  await owner.run('people remove ada', { discard: true });
  t.equal(await cluster('oslo').run(), null);
  t.equal(await owner.sees(), 0);
});

t.test('a site that was off during two rotations of every key returns by itself', async (t) => {
  const { owner, hire, cluster, server, at } = await openTeam(t);
  const [oslo, rome, next] = [cluster('oslo'), cluster('rome'), await servePuts(t)];
  await owner.send('configuration', 5);
  await owner.send('request', 5);
  for (const site of [oslo, rome]) await site.run();
  const [backup, all] = [new Map(oslo.secrets), true];
  for (const round of [1, 2]) {
    await owner.run('rotate site-key', { all });
    await owner.run('rotate credential', { all, out: at(`round-${round}`) });
    await owner.run('rotate bucket', { all, to: next.address, keepCredentials: true });
    await owner.run('rotate fleet-key');
    await rome.run();
    t.match(await owner.run('keys sync'), /^rome: The rotation is finished/);
  }
  t.equal(await owner.sees(), 5, 'its old report still counts');
  t.match(await owner.run('keys'), /oslo: The rotation is not confirmed.*1 of 2 sites have.*Keep http/s);
  const ada = await hire('ada', 'publisher');
  await ada.send('configuration', 6);
  t.equal(await oslo.run(), null);
  t.equal(await ada.sees(), 6);
  const { key } = (await oslo.boot()).site!;
  t.match(readFileSync(at('round-2/credentials.csv'), 'utf8'), key.credential.secret);
  t.match(await owner.run('keys sync'), new RegExp(`except ${key.credential.id}.\nAll sites have moved`));
  server.refuse = () => 403;
  Object.assign(oslo, { secrets: backup, running: ['node-3', 'node-1'] });
  await ada.pull(owner).send('configuration', 7);
  t.equal(await oslo.run(), null, 'an old datastore and an old bundle undo nothing');
  t.equal(await ada.sees(), 7);
});

t.test('a site keeps its bucket until it can read and write the new one', async (t) => {
  const { owner, cluster, at } = await openTeam(t);
  const [oslo, next] = [cluster('oslo'), await servePuts(t)];
  await oslo.run();
  await owner.run('rotate bucket', { label: 'region=north', to: next.address, out: at('new') });
  next.refuse = (method, path) => (method === 'PUT' && path === report ? 403 : null);
  await owner.send('configuration', 5);
  await oslo.run();
  t.equal(await owner.sees(), 5);
  t.match(await owner.run('keys'), /oslo: The site keeps its old credential and bucket.*403/);
  t.notMatch(await owner.run('keys sync'), /finished/);
  next.refuse = () => null;
  await owner.send('request', 5);
  await owner.run('rotate site-key oslo');
  await oslo.run();
  t.equal(await oslo.requester(), 'owner', 'a waiting request outlasts a new site key');
  t.match(await owner.run('keys'), /oslo: You can delete all its credentials except/);
  t.notOk(next.files.has('orders/rome.configuration'));
  await t.rejects(owner.run('rotate bucket oslo', { to: `${next.address}2` }), /Finish that move/);
});

t.test('a site that is revoked during a move can fetch its key from the new bucket', async (t) => {
  const { owner, cluster, at } = await openTeam(t);
  const login = { NEW_AWS_ACCESS_KEY_ID: 'id', NEW_AWS_SECRET_ACCESS_KEY: 'secret' };
  t.intercept(process, 'env', { value: { ...process.env, ...login } });
  await cluster('oslo').run();
  await owner.run('rotate bucket oslo', { to: `s3:${(await servePuts(t)).address}`, out: at('new') });
  await owner.run('revoke oslo', { keyOnly: true, out: at('revoked') });
  t.match(readFileSync(at('revoked/oslo/revoked-policy.json'), 'utf8'), `:::fleet/${orders}`);
});

t.test('a site confirms a credential only when it would outlast a power cut', async (t) => {
  const { owner, cluster, at } = await openTeam(t);
  const oslo = cluster('oslo');
  await oslo.run();
  await owner.run('rotate credential oslo', { out: at('new') });
  const full = () => Promise.reject(new Error('ENOSPC'));
  const [disk, datastore] = [
    t.capture(CopyFiles.prototype, 'save', full),
    t.capture(oslo.client, 'patch', full),
  ];
  oslo.running = ['node-1'];
  await oslo.run();
  t.notMatch(await owner.run('keys'), /You can delete/);
  t.match(await owner.run('keys'), /node-1 cannot save/);
  for (const one of [disk, datastore]) one.restore();
  await oslo.run();
  t.match(await owner.run('keys'), /You can delete/);
  const { key } = (await oslo.boot()).site!;
  await oslo.client.update(keyRef, keySecretOf({ ...key, text: 'damaged' }));
  for (const name of ['node-1', 'node-3'])
    t.strictSame(
      (await oslo.boot(name)).site?.key.credential,
      key.credential,
      'it outlasts a damaged Secret',
    );
  t.ok(oslo.secrets.delete(keyRef.name));
  for (const name of ['node-1', 'node-4'])
    t.strictSame((await oslo.boot(name)).site?.key.credential, key.credential, 'and a deleted one');
});

t.test('revoke gives the new key only to the pinned machines that are not stolen', async (t) => {
  const { owner, cluster, at, server } = await openTeam(t);
  const [oslo, stolen, copy] = [cluster('oslo'), cluster('oslo'), cluster('oslo', 'copy')];
  await owner.send('configuration', 5);
  await oslo.run();
  t.match(await owner.run('keys sync'), /oslo: The machines are pinned/);
  await copy.run();
  t.notMatch(await owner.run('keys sync'), /pinned/);
  await t.rejects(owner.run('rotate site-key oslo'), /No pinned machine is running/);
  const outdated = owner.leak('fleet.key');
  await t.rejects(owner.run('revoke oslo', { machine: 'node2' }), /node2 is not pinned/);
  await owner.run('revoke oslo', { machine: 'node-2', out: at('new') });
  await t.rejects(outdated.send('configuration', 6), /newer keys/);
  stolen.running = ['node-2'];
  for (const other of [stolen, copy]) {
    t.match(await other.run(), /encrypted for another key/);
    t.has((await other.boot()).site?.key, { seedNumber: 0, credentialNumber: 0 });
    t.match(await owner.sees(), /cannot be trusted/);
  }
  await t.rejects(owner.run('keys pin oslo'), /no valid report/);
  oslo.running = ['node-3', 'node-1'];
  t.equal(await oslo.run(), null, 'although the leader is not pinned');
  t.equal(await owner.sees(), 5);
  t.notOk(isSealedFor(server.files.get(report)!, (await stolen.boot()).site!.key.reader));
  t.match(await owner.run('keys pin oslo'), /^oslo: node-1 .*\noslo: node-3 /);
});

t.test('a site without pins gets its new key by hand, and keeps its revision', async (t) => {
  const { owner, cluster, at, keyIn } = await openTeam(t);
  const oslo = cluster('oslo');
  await owner.send('configuration', 5);
  await oslo.run();
  t.match(await owner.run('revoke oslo', { keyOnly: true, out: at('new') }), /needs a visit.*kubectl apply/s);
  t.match(await oslo.run(), /encrypted for another key/);
  await oslo.client.update(keyRef, keySecretOf(parseSiteKey(keyIn('new/oslo'))!));
  t.equal(await oslo.run(), null);
  t.equal(await owner.sees(), 5);
  t.match(await owner.run('keys sync'), /pinned.*finished/s);
});

t.test('only recovery.key replaces fleet.key, also a lost one', async (t) => {
  const { owner, cluster, at } = await openTeam(t);
  const [oslo, thief] = [cluster('oslo'), owner.leak('fleet.key')];
  await t.rejects(thief.run('rotate fleet-key'), /--recovery-key/);
  await thief.edit({ recoveryKey: undefined });
  await thief.run('rotate fleet-key');
  t.match(await oslo.run(), /cannot be trusted/);
  await thief.pull(owner).send('configuration', 5, unchecked);
  renameSync(at('owner/recovery.key'), at('safe.key'));
  rmSync(at('owner/fleet.key'));
  await owner.run('rotate fleet-key', { recoveryKey: at('safe.key') });
  t.equal(await oslo.run(), null);
  await thief.send('configuration', 6, unchecked);
  t.match(await oslo.run(), /cannot be trusted/);
  t.equal(await owner.sees(), 0);
});

t.test('a 403 for a published configuration gets a reason', async (t) => {
  const { owner, cluster, server } = await openTeam(t);
  const oslo = cluster('oslo');
  let isDenied = true;
  server.refuse = (_, path) => (isDenied && path === orders ? 403 : null);
  t.equal(await oslo.run(), null);
  t.notMatch(await owner.run('keys'), /403/);
  await owner.edit({ sites: [{ ...(await owner.access()).fleet.sites[0], published: { revision: 5 } }] });
  t.match(await owner.run('keys'), /oslo: The bucket answered 403/);
  isDenied = false;
  await owner.send('configuration', 5);
  await oslo.run();
  isDenied = true;
  t.match(await oslo.run(), /403 for orders\/oslo.configuration/);
});

t.test('the commands name the correction for wrong words', async (t) => {
  const { owner, server } = await openTeam(t);
  const key = (await owner.run('keygen')).split(' ').at(-1)!;
  for (const [words, options, message] of [
    ['people add ada', { role: 'owner', key }, /--role must be/],
    ['people add ada', { role: 'viewer', key: key.slice(0, -1) }, /whole word/],
    ['people remove ada', {}, /no person "ada"/],
    ['rotate site-key', {}, /--all/],
    ['rotate site-key oslo', { keepCredentials: true }, /--keep-credentials needs "rotate bucket"/],
    ['rotate site-key oslo', {}, /when the site has reported/],
    ['rotate bucket oslo', {}, /--to/],
    ['revoke oslo', {}, /--machine NAME, --key-only/],
  ] as const)
    await t.rejects(owner.run(words, options), message);
  t.notOk(server.files.has(orders));
});
