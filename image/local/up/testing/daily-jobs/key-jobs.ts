/** The jobs of docs/fleet-keys.md. Ada owns the fleet. */
import type { Test } from 'tap';
import { pathOf } from '../../../../../runtime/components/fleet/format/layout.ts';
import { serialOf } from '../../../../../runtime/components/fleet/format/trust.ts';
import { findSite } from '../../../../fleet/sites/change-fleet.ts';
import { openBucket, readFleet } from '../../../../fleet/sites/fleet-directory.ts';
import { trustOf } from '../../../../fleet/sites/keys/fleet-trust.ts';
import { readOwnKey } from '../../../../fleet/sites/keys/own-key.ts';
import { hasConfirmed } from '../../../../fleet/sites/keys/pending-keys.ts';
import { nextNumber, sealOrder } from '../../../../fleet/sites/order-files.ts';
import type { Operator } from './open-operator.ts';
import { type Shops, type SiteName, siteNames } from './open-shops.ts';
import { logOf, podsOf, untilApplied } from './till.ts';

export async function addColleague(t: Test, { ada, bob }: Shops): Promise<void> {
  const [key] = /p1\.\S+/.exec(await bob.run('fleet keygen')) ?? [];
  await ada.change(`fleet people add bob --role publisher --key ${key}`);
  bob.pull();
  await untilConfirmed(bob, siteNames);
  t.equal(bob.shell('ls fleet/*.key'), 'fleet/personal.key\n');
  t.match(await bob.run('fleet status'), /2 sites: 2 healthy/);
}

export async function rotateLeaked(t: Test, shops: Shops): Promise<void> {
  const { ada, minio, rome } = shops;
  const before = await podsOf(rome);
  await ada.change('fleet rotate credential --label region=south --out new-1');
  await ada.untilReport('rome', ({ keys }) => keys?.problem);
  t.match(await ada.run('fleet keys'), /rome: The site keeps its old credential/);
  await minio.register(ada.at('new-1'));
  await untilConfirmed(ada, ['rome']);
  t.match(await ada.change('fleet keys sync'), `except ${userIn(ada, 'new-1', 'rome')}`);
  await deleteCredential(shops, 'batch-1', 'rome');

  await ada.change('fleet revoke rome --key-only --out new-2');
  await minio.register(ada.at('new-2'));
  await minio.mc(
    `admin policy create s3 site-${userIn(ada, 'new-1', 'rome')} ${ada.at('new-2/rome/revoked-policy.json')}`,
  );
  await untilConfirmed(ada, ['rome']);
  t.match(await ada.change('fleet keys sync'), /rome: The rotation is finished/);
  await deleteCredential(shops, 'new-1', 'rome');
  t.equal(await podsOf(rome), before, 'no Job has run again, and no pod was replaced');
}

/** Bob keeps his checkout and, against the manual's advice, his key for the bucket. It leaves `rome` off. */
export async function removeColleague(t: Test, { ada, bob, oslo, rome }: Shops): Promise<void> {
  const before = await podsOf(oslo);
  await rome.nodes[0]!.stop();
  await bob.run('fleet request rome pin 0.1');
  const { clusterId, machines } = await bob.untilReport('oslo', Boolean);
  const pin = (version: string) =>
    putOrder(bob, 'request', {
      number: nextNumber([]),
      action: 'pin',
      parameters: { version },
      clusterId,
      machineId: machines[0]!.id,
      expiresAt: Date.now() + 3_600_000,
      operator: 'bob',
      force: false,
    });
  await pin('2.0');
  await ada.untilReport('oslo', ({ updates }) => updates?.pin === '2.0');

  await ada.change('fleet people remove bob');
  t.equal(await ada.run('fleet apply --dry-run'), 'No site has changes.\n');
  await untilConfirmed(ada, ['oslo']);
  await pin('0.1');
  await ada.untilReport('oslo', ({ unreadRequest }) => unreadRequest);
  t.match(await ada.run('fleet keys'), /^rome: .*not confirmed.*\n1 of 2 sites/);
  t.match(await bob.run('fleet status'), /oslo +unreadable/);
  t.match(await bob.run('fleet restart oslo deploy/till -n shop', 1), /encrypted for another key/);
  t.match(await bob.run('fleet apply --force', 1), /newer keys or people/);
  const empty = { labels: {}, readers: [], settings: {}, manifests: '{"items":[]}' };
  await putOrder(bob, 'configuration', { ...empty, revision: nextNumber([]) });
  await ada.untilReport('oslo', ({ problems }) =>
    /not among the fleet’s people/.test(JSON.stringify(problems)),
  );
  t.equal((await nextReport(ada, 'oslo')).updates?.pin, '2.0', 'the site ignores his request');
  t.equal(await podsOf(oslo), before, 'and his configuration');
  t.match(await ada.run('fleet apply', 1), /no valid copy of the revision that oslo.*--overwrite/s);
  t.match(await ada.change('fleet apply --overwrite'), /^oslo\n.*for 1 of 2 sites/ms);
}

export async function returnAfterRotations(t: Test, shops: Shops): Promise<void> {
  const { ada, bob, minio, rome } = shops;
  await rome.nodes[0]!.stop();
  await ada.change('fleet rotate site-key --all');
  await ada.change('fleet rotate fleet-key --recovery-key ../recovery.key');
  await ada.change('fleet rotate credential --all --out new-3');
  await minio.register(ada.at('new-3'));
  ada.write({ 'sites.csv': 'site,value sign\nrome,Da Maria\n' });
  await ada.run('fleet import sites.csv');
  t.match(await ada.change('fleet apply'), /^rome\n.*for 1 of 2 sites/s);
  await untilConfirmed(ada, ['oslo']);
  t.match(await ada.change('fleet keys sync'), /^oslo: The rotation is finished/);
  t.match(await ada.run('fleet status'), /rome +(silent|warning)/);

  await rome.nodes[0]!.start();
  await deleteCredential(shops, 'batch-1', 'oslo');
  await untilConfirmed(ada, ['rome']);
  t.match(await ada.change('fleet keys sync'), /^rome: The rotation is finished/);
  ada.shell('rm -r fleet/former-keys');
  await deleteCredential(shops, 'new-2', 'rome');
  await untilApplied(ada);
  t.match(await logOf(rome), /Da Maria/);
  t.notMatch(await ada.run('fleet requests rome'), /pin/, 'the waiting request of Bob has lapsed');
  t.match(await ada.run('fleet logs rome deploy/till -n shop'), /Da Maria/);
  t.match(await ada.run('fleet keys'), /^2 of 2 sites have confirmed/);
  t.match(await ada.run('fleet status --all'), /rome +healthy/);
  bob.pull();
  t.match(await bob.run('fleet status', 1), /not among the readers/);
  for (const name of siteNames)
    await t.rejects(bob.untilReport(name, Boolean, 0), /encrypted for another key/);
}

/** Writes an order for `oslo` without the command's own checks, so that only the site can refuse it. */
async function putOrder(operator: Operator, kind: 'request' | 'configuration', content: object) {
  const directory = operator.at('fleet');
  const fleet = await readFleet(directory);
  const [trust, bucket] = [trustOf(fleet), openBucket({ bucket: operator.bucket }, operator.environment)];
  const access = {
    directory,
    fleet,
    trust,
    bucket,
    ...readOwnKey(directory, trust),
  };
  const order = { ...content, reader: access.reader.publicKey };
  await bucket.put(pathOf(kind, 'oslo'), sealOrder(access, kind, findSite(fleet, 'oslo'), order));
}

async function untilConfirmed(operator: Operator, names: readonly SiteName[]): Promise<void> {
  const fleet = await readFleet(operator.at('fleet'));
  const serial = serialOf(trustOf(fleet));
  for (const name of names)
    await operator.untilReport(
      name,
      (report) => report.keys?.serial === serial && hasConfirmed(fleet, findSite(fleet, name), report),
      180,
    );
}

/** Resolves when the site has reported without the credential from this folder. */
async function deleteCredential({ ada, minio }: Shops, folder: string, name: SiteName): Promise<void> {
  await minio.mc(`admin user remove s3 ${userIn(ada, folder, name)}`);
  await nextReport(ada, name);
}

async function nextReport({ untilReport }: Operator, name: SiteName) {
  const last = await untilReport(name, Boolean);
  return await untilReport(name, ({ time }) => time > last.time);
}

function userIn({ read }: Operator, folder: string, name: SiteName): string {
  return new RegExp(`^${name},(\\w+)`, 'm').exec(read(`${folder}/credentials.csv`))![1]!;
}
