/** Restores and moves that fail, are interrupted, or have no room, on two local nodes. */
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import type { Test } from 'tap';
import t from 'tap';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { until } from '../../../runtime/testing/until.ts';
import type { LocalNode } from './local-node.ts';
import { backupSite } from './testing/backup-site.ts';
import { withNodes } from './testing/up-cluster.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

t.test('claims get new volumes', { ...withNodes, timeout }, async (t) => {
  const { nodes, kubectl, trivet, inPod, step, checkRestored } = await backupSite(t, 2);
  const [first, second] = nodes as [LocalNode, LocalNode];
  const get = (object: string, field: string) => kubectl(['get', object, '-o', `jsonpath={${field}}`]);
  const restore = 'restore --claim default/a-db-0 --confirm test';
  const untilStep = (name: string) =>
    until(
      `the step ${name}`,
      async () =>
        (await kubectl(['get', 'cm', '-A', '-l', 'trivet/replacement', '-o', 'yaml'])).includes(
          `"step":"${name}"`,
        ),
      120,
    );
  const untilQuiet = () =>
    until(
      'nothing is under way',
      async () => !(await kubectl(['get', 'pvc', '-A', '-o', 'yaml'])).includes('trivet/replacement'),
      200,
    );
  /** The second call repairs the packs. */
  const flipBits = () => {
    for (const file of globSync(`${first.disk}/usb/trivet-backups/data/*/*`).filter(
      (one) => statSync(one).size > 1e6,
    )) {
      const bytes = readFileSync(file);
      bytes[500_000]! ^= 1;
      writeFileSync(file, bytes);
    }
  };
  const checkDamagedRestore = async (t: Test, message: RegExp, words = restore) => {
    await inPod('echo newer >/a/newer');
    const pod = await get('pod/db-0', '.metadata.uid');
    flipBits();
    await t.rejects(trivet(words), message);
    flipBits();
    t.equal(await inPod('cat /a/newer'), 'newer');
    t.equal(await get('pod/db-0', '.metadata.uid'), pod, 'the pod has not even restarted');
  };

  await step('a backup verifies itself', async (t) => {
    await inPod('dd if=/dev/null of=/a/.sparse bs=1M seek=200');
    await runScript(first.host, 'mkdir /var/usb');
    await trivet('enable backup --set repository=node-1:/var/usb');
    await trivet('backups run');
    t.match(await trivet('backups status'), /a-db-0 +20\S+ +\w{8} +12\.\d MB +20\S+ \(the backup of/);
    t.notMatch(await trivet('backups'), /incomplete/);
    t.match(await trivet('backups password --from /var/usb'), /^\w{64}\n$/);
  });

  await step('a restore keeps the present files until the new ones are complete', async (t) => {
    await checkDamagedRestore(t, /given up, and the present files stay in use. The backup is damaged/);
    t.match(
      await trivet(restore),
      /is restored from the backup \w+ of 20.* \(12\.\d MB\).*goes to the trash/s,
    );
    await checkRestored(t, 'a');
    await until(
      'the trash has them',
      () => globSync(`${second.disk}/lib/trivet/pods/trash/*/data/newer`).length === 1,
    );
  });

  await step('a PVC from any repository is filled without a pod', async (t) => {
    const copy = 'restore --claim default/b-db-0 --from /var/usb --as copy';
    await t.rejects(trivet(`${copy} --to-class replicated`), /trivet enable storage/);
    t.match(await trivet(copy), /default\/copy is restored/);
  });

  await step('a cancelled move leaves the PVC where it is', async (t) => {
    await t.rejects(trivet('volumes move default/a-db-0 --to-node node-2'), /already has the class/);
    await t.rejects(trivet('volumes move default/a-db-0 --to-disk ssd'), /has no disk "ssd"/);
    const failing = t.rejects(trivet('volumes move default/a-db-0 --to-node node-1'), /It was cancelled/);
    await untilStep('copy');
    await kubectl(['annotate', 'pvc', 'a-db-0', 'trivet/replacement-']);
    await failing;
    await checkRestored(t, 'a');
    t.equal(await get('pod/db-0', '.spec.nodeName'), 'node-2');
  });

  await step('a move takes all PVCs of the pod, and survives a power cut', async (t) => {
    const volume = async () => `pv/${await get('pvc/b-db-0', '.spec.volumeName')}`;
    await kubectl(['patch', await volume(), '-p', '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}']);
    const cut = t.rejects(trivet('volumes move default/a-db-0 --to-node node-1'));
    await untilStep('fill');
    await first.killProgram('agent');
    await cut;
    await Promise.all(nodes.map((node) => node.stop()));
    await Promise.all(nodes.map((node) => node.start()));
    await untilQuiet();
    await checkRestored(t, 'both');
    t.equal(await get('pod/db-0', '.spec.nodeName'), 'node-1');
    t.equal(await get(await volume(), '.spec.persistentVolumeReclaimPolicy'), 'Retain');
    t.equal((await get('pv', '..phase')).split(' ').sort().join(), 'Bound,Bound,Bound,Released');
  });

  await step('a PVC moves to another disk, and is restored there without room for two', async (t) => {
    const record = JSON.stringify([
      { name: 'ssd', use: ['volumes'], uuid: '1', isFormatted: true, problem: '' },
    ]);
    const disk = '/var/lib/trivet/pods/disks/ssd';
    await runScript(
      first.host,
      `mkdir -p ${disk}; mount -t tmpfs -o size=22m tmpfs ${disk}; touch ${disk}/trivet-disk; echo '${record}' >${disk}/../disks.json`,
    );
    t.match(await trivet('volumes move default/a-db-0 --to-disk ssd'), /is moved/);
    await checkRestored(t, 'both');
    t.match(await runScript(first.host, `ls ${disk}/claims/*`), /large/);
    await inPod('rm /a/link; mkdir /a/link; touch /a/link/file');
    await t.rejects(trivet(restore), /Nothing was changed, .* add --erase-first/);
    const erasing = `${restore} --erase-first`;
    await checkDamagedRestore(t, /Nothing was changed, because the backup cannot be read/, erasing);
    t.match(await trivet(erasing), /is restored.*were erased/s);
    await checkRestored(t, 'a');
    t.match(await inPod('du -m /a/.sparse'), /^[01]\s/);
    await until(
      'no temporary copy is left',
      () => nodes.every((node) => globSync(`${node.disk}/lib/trivet/pods/transfers/*`).length === 0),
      90,
    );
  });
});
