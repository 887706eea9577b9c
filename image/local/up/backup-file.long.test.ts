/** `trivet backup FILE` with volumes, on a site of one machine. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { until } from '../../../runtime/testing/until.ts';
import { backupSite, destroyNode } from './testing/backup-site.ts';
import { withNodes } from './testing/up-cluster.ts';

t.setTimeout(1_200_000);

t.test('a backup file with volumes', { ...withNodes, timeout: 1_200_000 }, async (t) => {
  const { nodes, kubectl, trivet, inPod, step, checkRestored, forgetCluster, renewAccess, paths } =
    await backupSite(t, 1);
  const node = nodes[0]!;

  await step('backup saves both PVCs, and says what it leaves out', async (t) => {
    const report = await trivet('backup good');
    t.comment(report);
    t.match(
      report,
      /complete and verified.*a-db-0, 12\.\d MB, its pods were frozen.*b-db-0.*left out: +container images/s,
    );
    t.equal(await inPod('cat /a/hook'), 'after');
    t.equal(await kubectl(['get', 'pod', 'db-0', '-o', 'jsonpath={..restartCount}']), '0');
    t.match(await trivet('backup small --without-volumes'), /volumes: +none/);
  });

  await step('an agent that dies leaves no pod frozen, and no file', async (t) => {
    const isFrozen =
      'cd /sys/fs/cgroup; cat freezer/kubepods/*/pod*/freezer.state kubepods/*/pod*/cgroup.freeze | grep -qE "FROZEN|1"';
    const cut = t.rejects(trivet('backup cut'), /closed/);
    await until('the pod is frozen', () => runScript(node.host, isFrozen));
    await node.killProgram('agent');
    await cut;
    await until('the pod is thawed', () => runScript(node.host, `! (${isFrozen})`), 20);
    t.notMatch(readdirSync(paths.logs).join(), /cut/);
    node.startProgram('agent');
    await until('the command after the backup has run', async () => (await inPod('cat /a/hook')) === 'after');
  });

  await step('a failing command makes the backup incomplete', async (t) => {
    await kubectl(['annotate', '--overwrite', 'pod/db-0', 'trivet/backup-before=exit 7']);
    await t.rejects(trivet('backup partial'), /partial is incomplete.*a-db-0 is missing.*exit code 7/s);
    await t.rejects(trivet('backup next --strict'), /next was not written/);
    await t.rejects(trivet('backup good --force'), /good was not replaced/);
  });

  await step('restore replaces the files of one PVC', async (t) => {
    await inPod('echo wrong >/a/large; mkdir /a/stray; chmod 755 /a; rm /a/own');
    await t.rejects(trivet('restore good --claim default/a-db-0'), /--confirm test/);
    await t.rejects(trivet('restore good --claim default/nothing'), /it has default\/a-db-0, /);
    t.match(await trivet('restore good --claim default/a-db-0 --confirm test'), /is restored/);
    await checkRestored(t, 'a');
  });

  await step('a restore continues by itself after a power cut', async (t) => {
    await inPod('echo wrong >/a/large');
    const cut = trivet('restore good --claim default/a-db-0 --confirm test');
    const hasFailed = t.rejects(cut);
    await runScript(node.host, 'until pidof restic; do usleep 50000; done; kill -STOP $(pidof restic)');
    await node.killProgram('agent');
    await hasFailed;
    await node.stop();
    await node.start();
    await until('the restored file is back', () => inPod('! grep -qx wrong /a/large'), 180);
    await checkRestored(t, 'a');
  });

  await step('restore replaces the cluster that a new machine has founded', async (t) => {
    await destroyNode(node);
    await node.start();
    forgetCluster();
    await renewAccess();
    await t.rejects(trivet('restore good --confirm test'), /--replace/);
    await trivet('restore good --confirm test --replace');
    await until('the new cluster runs', () =>
      trivet('status').then(
        () => false,
        (error) => /its CA is/.test(error.message),
      ),
    );
    forgetCluster();
    await renewAccess();
    await checkRestored(t, 'both');
    await until(
      'the upload is removed',
      () => readdirSync(path.join(node.disk, 'lib/trivet/backup-work/upload')).length === 0,
      150,
    );
  });
});
