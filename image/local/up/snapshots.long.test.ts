/** Snapshots, reverts and clones of an application with two claims, on two local nodes. */
import t from 'tap';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { objectOf } from '../../../runtime/components/ingress/testing/objects.ts';
import { until } from '../../../runtime/testing/until.ts';
import { backupSite } from './testing/backup-site.ts';
import { busyboxImage, withNodes } from './testing/up-cluster.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

const cloneOf = (name: string, source: string, storage = '100Mi') =>
  objectOf('v1', 'PersistentVolumeClaim', name, {
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage } },
      dataSource: { kind: 'PersistentVolumeClaim', name: source },
    },
  });
const readerOf = (name: string, claimName: string, nodeName: string, readOnly = false) =>
  objectOf('v1', 'Pod', name, {
    spec: {
      nodeName,
      restartPolicy: 'Never',
      volumes: [{ name: 'a', persistentVolumeClaim: { claimName, readOnly } }],
      containers: [
        {
          name: 'main',
          image: busyboxImage,
          command: ['sh', '-c', 'cat /a/note'],
          volumeMounts: [{ name: 'a', mountPath: '/a' }],
        },
      ],
    },
  });

t.test('claims get snapshots and clones', { ...withNodes, timeout }, async (t) => {
  const { nodes, kubectl, trivet, inPod, step, checkRestored } = await backupSite(t, 2);
  const create = (...items: readonly object[]) =>
    kubectl(
      ['create', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
  const untilMatch = (pattern: RegExp, read: () => Promise<string>) =>
    until(`an answer matches ${pattern}`, async () => pattern.test(await read()), 200);
  const noteOf = (pod: string) =>
    until(`${pod} has read its note`, async () => (await kubectl(['logs', pod])) || null, 120);
  const events = () => kubectl(['get', 'events']);

  await step('a snapshot has all PVCs of the pod, and a revert keeps the newer files', async (t) => {
    await inPod('echo before >/a/hook');
    t.match(
      await trivet('volumes snapshot default/a-db-0 --name one'),
      /a-db-0-one is complete.*b-db-0-one is/s,
    );
    await t.rejects(trivet('volumes snapshot default/a-db-0 --name one'), /exists: choose another --name/);
    t.match(await trivet('volumes'), /default.a-db-0-one +local .* Snapshot +node-2/);
    await inPod('echo second >/a/note; rm /a/large');
    await t.rejects(trivet('volumes revert default/a-db-0'), /is no snapshot/);
    await t.rejects(trivet('volumes revert default/b-db-0-one'), /restart the pods of .* --confirm test/);
    const [, newer] =
      /a-db-0, (\S+), is retained/.exec(await trivet('volumes revert default/b-db-0-one --confirm test')) ??
      [];
    await checkRestored(t, 'both');
    await trivet(`volumes bring-back ${newer} --as default/newer`);
    await create(readerOf('newer', 'newer', 'node-2'));
    t.equal(await noteOf('newer'), 'second');
  });

  await step('the snapshot of a sparse file is as small as its data', async (t) => {
    await inPod(
      'for at in $(seq 200); do echo x | dd of=/b/.sparse bs=256k seek=$at conv=notrunc 2>/dev/null; done',
    );
    await trivet('volumes snapshot default/b-db-0 --name holes');
    const volume = await kubectl(['get', 'pvc', 'b-db-0-holes', '-o', 'jsonpath={.spec.volumeName}']);
    const used = await runScript(
      nodes[1]!.host,
      `du -k /var/lib/trivet/pods/claims/${volume.trim()}/.sparse`,
    );
    t.ok(Number.parseInt(used, 10) < 1000, `it uses ${used}`);
  });

  await step('a clone waits for its pod, and gets the files on that pod’s node', async (t) => {
    await inPod('echo third >/a/note');
    await trivet('volumes snapshot default/a-db-0 --name two');
    await inPod('echo fourth >/a/note');
    await create(
      cloneOf('live', 'a-db-0'),
      cloneOf('old', 'a-db-0-two'),
      cloneOf('small', 'a-db-0', '1Mi'),
      cloneOf('orphan', 'missing'),
      ...['live', 'old', 'small', 'orphan'].map((name) => readerOf(name, name, 'node-1')),
      readerOf('looker', 'a-db-0-two', 'node-2', true),
      readerOf('writer', 'a-db-0-two', 'node-2'),
    );
    t.strictSame(
      [await noteOf('live'), await noteOf('old'), await noteOf('looker')],
      ['fourth', 'third', 'third'],
    );
    await untilMatch(/small.*smaller than its source: create it again with at least 100Mi/, events);
    await untilMatch(/writer.*is a snapshot: set persistentVolumeClaim.readOnly/, events);
    await untilMatch(/default.orphan has no copy of missing yet/, () => trivet('status'));
    await kubectl(['delete', 'pods,pvc', 'small', 'orphan', '--wait=false']);
  });

  await step('a snapshot survives a power cut, and a cancelled one disappears', async (t) => {
    const untilStep = (name: string) =>
      untilMatch(new RegExp(`"step":"${name}"`), () =>
        kubectl(['get', 'cm', '-A', '-l', 'trivet/replacement', '-o', 'yaml']),
      );
    const cancelled = t.rejects(trivet('volumes snapshot default/a-db-0 --name gone'), /It was cancelled/);
    await untilStep('(provision|read)');
    await kubectl(['annotate', 'pvc', 'a-db-0-gone', 'trivet/replacement-']);
    await cancelled;
    const cut = t.rejects(trivet('volumes snapshot default/a-db-0 --name cut'));
    await untilStep('(read|fill|switch)');
    await nodes[0]!.killProgram('agent');
    await cut;
    await Promise.all(nodes.map((node) => node.stop()));
    await Promise.all(nodes.map((node) => node.start()));
    await untilMatch(/^(?!.*(gone|trivet-new)).*a-db-0-cut +local[^\n]+Snapshot/s, () => trivet('volumes'));
    await create(readerOf('cut', 'a-db-0-cut', 'node-2', true));
    t.equal(await noteOf('cut'), 'fourth');
  });

  await step('without room, nothing begins', async (t) => {
    const disk = '/var/lib/trivet/pods/disks/ssd';
    const record = JSON.stringify([
      { name: 'ssd', use: ['volumes'], uuid: '1', isFormatted: true, problem: '' },
    ]);
    await runScript(
      nodes[1]!.host,
      `mkdir -p ${disk}; mount -t tmpfs -o size=22m tmpfs ${disk}; touch ${disk}/trivet-disk; echo '${record}' >${disk}/../disks.json`,
    );
    await trivet('volumes move default/a-db-0 --to-disk ssd');
    await t.rejects(
      trivet('volumes snapshot default/a-db-0 --name full'),
      /Nothing was changed, because node-2 has no room/,
    );
    t.notMatch(await trivet('volumes'), /-full/);
  });
});
