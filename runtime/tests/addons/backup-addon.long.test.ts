/** The addon `backup` on three local nodes, with a disk and with SeaweedFS. */
import t from 'tap';
import { bucketKey, startSeaweed, withSeaweed } from '../../../image/fleet/testing/seaweed.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { backupSite, destroyNode } from '../../../image/local/up/testing/backup-site.ts';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

t.test('the addon backup', { skip: withNodes.skip || withSeaweed.skip, timeout }, async (t) => {
  const { nodes, network, kubectl, trivet, step, checkRestored, forgetCluster, renewAccess } =
    await backupSite(t, 3);
  const [first, second, third] = nodes as [LocalNode, LocalNode, LocalNode];
  const starting = startSeaweed(t, addresses.switch, network.host.spawnInNetwork);
  const list = async (): Promise<{ id: string }[]> => JSON.parse(await trivet('backups --json')).backups;
  const untilWarned = (pattern: RegExp) =>
    until(`status shows ${pattern}`, async () => pattern.test(await trivet('status --json').catch(String)));
  let good = '';

  await step('it reports a full disk of another node, and continues when there is space', async (t) => {
    await runScript(second.host, 'mkdir /mnt/usb && mount -t tmpfs -o size=6m tmpfs /mnt/usb');
    await trivet('enable backup --set repository=node-2:/mnt/usb --set keepLast=1');
    // The first backup starts by itself.
    await untilWarned(/The disk with \/mnt\/usb is full/);
    await runScript(second.host, 'mount -o remount,size=100m /mnt/usb');
    t.match(await trivet('backups run'), /a-db-0, .*frozen/);
    t.match(await trivet('backups check'), /intact/);
    t.equal((await list()).length, 1);
  });

  const bucket = `s3:http://${addresses.switch}:${await starting}/backups/shop`;

  await step('it names a wrong key of the bucket, and works with the right one', async (t) => {
    const keys = { wrong: { ...bucketKey, AWS_SECRET_ACCESS_KEY: 'mistyped' }, backup: bucketKey };
    for (const [name, key] of Object.entries(keys))
      await kubectl([
        '-n',
        'kube-system',
        'create',
        'secret',
        'generic',
        name,
        ...Object.entries(key).map((pair) => `--from-literal=${pair.join('=')}`),
      ]);
    await trivet('config set updates.timeZone Europe/Berlin');
    await trivet(`enable backup --set repository=${bucket} --set credentials=wrong`);
    await t.rejects(trivet('backups run'), /The bucket refuses the key/);
    await trivet('enable backup --unset credentials').catch(String);
    good = JSON.parse(await trivet('backups run --json')).id;
    t.comment(await trivet('backups show'));
    t.notMatch(await trivet('status'), /backup/);
  });

  await step('a lost machine makes backups incomplete, and its PVCs are restored elsewhere', async (t) => {
    await third.stop();
    await until('the node is offline', () =>
      kubectl(['wait', '--for=condition=Ready=Unknown', 'node/node-3']),
    );
    await t.rejects(trivet('backups run'), /a-db-0 is missing: node-3 is offline/);
    const restore = (name: string) =>
      trivet(`restore --claim default/${name}-db-0 --backup ${good} --confirm test`);
    await t.rejects(restore('a'), /remove-node node-3/);
    await trivet('enable backup --set keepLast=9').catch(String);
    await trivet('remove-node node-3 --force');
    await until(
      'the claims are lost',
      () =>
        renewAccess().then(() => kubectl(['wait', '--for=jsonpath={.status.phase}=Lost', 'pvc', '--all'])),
      120,
    );
    for (const name of ['a', 'b']) await restore(name);
    // The removal replaces the CA, which can end after the claims are lost.
    const isReady = () => kubectl(['wait', '--for=condition=Ready', 'pod/db-0']);
    await until('the pod is ready', () => renewAccess().then(isReady), 180);
    await checkRestored(t, 'both');
  });

  await step('the operator’s key and the bucket’s key restore the site on blank machines', async (t) => {
    const asNew = (text: string) => text.replace(/"secret": "/, '$&other').replace(/node-(?=[23])/, 'new-');
    await Promise.all(nodes.map((node) => destroyNode(node, asNew)));
    forgetCluster();
    await first.start();
    t.match(await until('the blank machine answers', () => trivet(`backups --from ${bucket}`)), good);
    const restore = `restore --confirm test --backup ${good} --from ${bucket}`;
    await t.rejects(trivet(restore, { AWS_ACCESS_KEY_ID: 'unknown' }), /The bucket refuses the key/);
    await t.rejects(trivet(`${restore}x`), /no backups at this address/);
    await trivet(restore);
    await renewAccess();
    await Promise.all([second.start(), third.start()]);
    await checkRestored(t, 'both');
    t.match(await trivet('config settings'), /Europe\/Berlin/);
    const before = await list();
    for (const words of ['run', 'check', `delete ${good}`])
      await t.rejects(trivet(`backups ${words}`), /Another cluster has written.*take-over/);
    t.strictSame(await list(), before, 'a rehearsal leaves the repository as it is');
    await trivet('backups take-over');
    await trivet('backups run');
    t.ok(
      (await list()).some(({ id }) => id === good),
      'the backups of the old cluster stay',
    );
    await trivet(`backups delete ${good}`);
    t.match(await trivet('backups check'), /intact/);
  });
});
