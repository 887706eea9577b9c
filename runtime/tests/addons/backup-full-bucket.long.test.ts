/** The addon `backup` with a bucket of MinIO that is over its quota, and so refuses even restic's lock. */
import t from 'tap';
import { startMinio, withMinio } from '../../../image/fleet/sites/testing/minio.ts';
import { bucketKey } from '../../../image/fleet/testing/seaweed.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import { backupSite } from '../../../image/local/up/testing/backup-site.ts';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { until } from '../../testing/until.ts';

const timeout = 1_200_000;
t.setTimeout(timeout);

t.test('a full bucket can be freed', { skip: withNodes.skip || withMinio.skip, timeout }, async (t) => {
  const { kubectl, trivet, inPod, network, checkRestored } = await backupSite(t, 1);
  const { address, mc } = await startMinio(t, '', '', { address: addresses.switch, pid: network.host.pid });
  // By default, MinIO needs more than five minutes to notice a change of a bucket's size.
  await mc('admin config set s3 scanner speed=fastest');
  const key = Object.entries(bucketKey).map((pair) => `--from-literal=${pair.join('=')}`);
  await kubectl(['-n', 'kube-system', 'create', 'secret', 'generic', 'backup', ...key]);
  await trivet(`enable backup --set repository=${address}/shop --set keepLast=9`);
  const run = async (): Promise<string> => JSON.parse(await trivet('backups run --json')).id;
  const megabytes = async () => JSON.parse(await mc('du --json s3/shops')).size / 1e6;
  const takesUploads = () => mc(`cp ${import.meta.filename} s3/shops/probe`).then(Boolean, () => false);
  const kept = await run();
  await inPod('head -c 30000000 /dev/urandom >/b/first');
  const first = await run();
  await inPod('rm /b/first; head -c 30000000 /dev/urandom >/b/second');
  const second = await run();
  await mc('quota set s3/shops --size 30MB');
  await until('MinIO has counted', async () => !(await takesUploads()), 300);

  const full = await megabytes();
  await trivet(`backups delete ${first}`);
  t.ok((await megabytes()) < full - 25, 'the data of the deleted backup is gone');
  t.notMatch(await trivet('backups'), first);
  await t.rejects(trivet('backups run'), /The bucket is full. Delete backups/, 'that was not enough');
  await t.rejects(
    trivet('backups check'),
    /The bucket is full/,
    'the deleted packs are not taken for damage',
  );
  await inPod('echo wrong >/a/large');
  await trivet(`restore --claim default/a-db-0 --backup ${kept} --confirm test`);
  await checkRestored(t, 'a');

  // The next backup has blocks of this file, whose packs the index still lists.
  await inPod('head -c 5000000 /b/second >/b/part; rm /b/second');
  const digest = await inPod('sha256sum /b/part');
  await trivet(`backups delete ${second}`);
  await until('MinIO has counted again', takesUploads, 300);
  await run();
  t.match(await trivet('backups check'), /intact/);
  t.notMatch(await trivet('backups status'), /warning/, 'no damage had to be repaired');
  await inPod('rm /b/part');
  await trivet('restore --claim default/b-db-0 --confirm test');
  t.equal(await until('the pod runs', () => inPod('sha256sum /b/part')), digest);
});
