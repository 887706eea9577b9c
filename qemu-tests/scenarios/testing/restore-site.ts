/** Backs a site up to a bucket, destroys it, and restores it on blank machines. */
import path from 'node:path';
import type { Test } from 'tap';
import { bucketKey } from '../../../image/fleet/testing/seaweed.ts';
import type { Forward } from '../../../image/local/qemu/lab/gateway.ts';
import type { Lab } from '../../../image/local/qemu/lab/lab.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { type OperatedSite, patiently, type SiteNode } from './operated-site.ts';

const bucket = 's3:http://10.77.0.2/backups/site';

/** Waits for the addon's first backup, which starts by itself. The site's router must lead to the bucket. */
export async function backUpSite(t: Test, node: SiteNode): Promise<void> {
  const literals = Object.entries(bucketKey).map((pair) => `--from-literal=${pair.join('=')}`);
  const inSystem = (...words: string[]) => node.kubectl('-n', 'kube-system', ...words);
  await patiently('the bucket’s key is stored', () =>
    inSystem('create', 'secret', 'generic', 'backup', ...literals).catch(() =>
      inSystem('get', 'secret/backup'),
    ),
  );
  // Emulated machines read slowly.
  const settings = ['--set', `repository=${bucket}`, '--set', 'freezeSeconds=600'];
  await patiently('the addon runs', () => node.trivet('enable', 'backup', ...settings, '--timeout', '300'));
  let shown = '';
  await patiently('a backup is complete', async () => {
    const record = await inSystem('get', 'configmap/trivet-backup', '-o', 'jsonpath={.data.record}');
    if (record !== shown) t.comment(record);
    shown = record;
    const { completeAt, failures, problem } = JSON.parse(record);
    // The addon's next attempt may be an hour away.
    return completeAt ?? (failures > 1 || problem ? await node.trivet('backups', 'run') : null);
  });
  const report = await patiently('the backup is shown', () => node.trivet('backups', 'show'));
  t.comment(report);
  t.match(report, /its pods were frozen/);
}

/**
 * @param blank a lab without machines
 * @returns the ports of the first new machine
 */
export async function restoreSite(
  t: Test,
  old: OperatedSite,
  blank: Lab,
  bucketPort: number,
): Promise<Forward> {
  const { clusterName } = JSON.parse(
    await patiently('the cluster’s name is known', () => old.nodes[0].trivet('status', '--json')),
  );
  await Promise.all(old.nodes.map(({ machine }) => machine.cutPower()));
  // The first machine gets the router's first address.
  const forward = (await blank.addGateway(3, bucketPort)).forwards[0]!;
  await blank.startMachines(1);
  const keys = copyOperatorKey(blank.directory);
  const remote = ['--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys];
  t.comment(`The blank machine: ${remote.join(' ')}`);
  Object.assign(process.env, bucketKey);
  t.comment(
    await patiently('the site is restored', () =>
      trivet(['restore', '--from', bucket, '--confirm', clusterName, ...remote]),
    ),
  );
  await blank.startMachines(2);
  const kubeconfig = path.join(blank.directory, 'kubeconfig');
  await patiently('the new cluster answers', () => writeKubeconfig(forward, kubeconfig, keys));
  const get = (...words: string[]) => kubectl(kubeconfig, ['--request-timeout=60s', 'get', ...words]);
  const secret = await patiently('a Secret is read', () =>
    get('-n', 'kube-system', 'secret/backup', '-o', 'json'),
  );
  t.equal(atob(JSON.parse(secret).data.AWS_SECRET_ACCESS_KEY), bucketKey.AWS_SECRET_ACCESS_KEY);
  await patiently('the PVCs have volumes', async () => (await get('pvc')).includes('Bound') || null);
  await patiently('the PVCs have their files', async () => {
    const orders = await get(
      '-n',
      'kube-system',
      'configmaps',
      '-l',
      'trivet/restore',
      '-o',
      'jsonpath={..order}',
    );
    if (orders.trim() !== '') throw new Error(orders);
    return true;
  });
  return forward;
}
