/** Backups and moves of a replicated claim, and of a local claim with a quota. */
import t from 'tap';
import { busyboxImage, withNodes } from '../../image/local/up/testing/up-cluster.ts';
import { objectOf } from '../../runtime/components/ingress/testing/objects.ts';
import { until } from '../../runtime/testing/until.ts';
import { withStorage } from './with-storage.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

const classes = ['replicated', 'local'];
const labels = { app: 'db' };
const container = {
  name: 'db',
  image: busyboxImage,
  command: ['sh', '-c', 'cat /replicated/word /local/word; exec sleep 9999'],
  volumeMounts: classes.map((name) => ({ name, mountPath: `/${name}` })),
};
const application = objectOf('apps/v1', 'StatefulSet', 'db', {
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container], terminationGracePeriodSeconds: 1 } },
    volumeClaimTemplates: classes.map((name) => ({
      metadata: { name },
      spec: {
        storageClassName: name,
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '64Mi' } },
      },
    })),
  },
});

t.test('claims of both classes are saved and restored', { ...withNodes, timeout }, (t) =>
  withStorage({ keep: false }, async ({ kubectl, trivet, outside, machines }) => {
    const file = `${outside}/backup`;
    const write = (word: string) =>
      kubectl(['exec', 'db-0', '--', 'sh', '-c', `echo ${word} | tee /replicated/word /local/word`]);
    const restore = (name: string) =>
      trivet(['restore', file, '--claim', `default/${name}-db-0`, '--confirm', 'lab']);
    const readAtStart = () =>
      until(
        'the pod has started',
        async () =>
          ((await kubectl(['wait', '--for=condition=Ready', 'pod/db-0'])) &&
            (await kubectl(['logs', 'db-0']))) ||
          null,
        300,
      );
    await kubectl(['apply', '--validate=false', '-f', '-'], JSON.stringify(application));
    await readAtStart();
    await write('saved');
    const { volumes } = JSON.parse(await trivet(['backup', file, '--strict', '--json']));
    t.match(
      volumes,
      classes.map(() => ({ consistency: 'frozen', bytes: /^[1-9]/ })),
    );

    await write('later');
    t.match(await restore('replicated'), /is restored/);
    t.equal(await readAtStart(), 'saved\nlater');

    await kubectl(['scale', 'statefulset/db', '--replicas=0']);
    await kubectl(['wait', '--for=delete', 'pod/db-0', '--timeout=120s']);
    t.match(await trivet(['backup', `${file}-idle`, '--strict']), /replicated-db-0, .* no pod used it/);
    await kubectl(['delete', 'pvc', '--all']);
    for (const name of classes) t.match(await restore(name), /is restored/);
    await kubectl(['scale', 'statefulset/db', '--replicas=1']);
    t.equal(await readAtStart(), 'saved\nsaved');

    // restic fills these holes, so the file outgrows the claim in either class.
    const inPod = (script: string) => kubectl(['exec', 'db-0', '--', 'sh', '-ec', script]);
    const get = (object: string, field: string) => kubectl(['get', object, '-o', `jsonpath={${field}}`]);
    for (const name of classes)
      await inPod(`for n in $(seq 280); do echo $n | dd of=/${name}/holes bs=256k seek=$n 2>/dev/null; done`);
    const digests = await inPod('md5sum /*/holes');
    const holders = await get('pv', '..nodeAffinity..values');
    const free = machines.find(({ name }) => !holders.includes(name))!.name;
    t.match(
      await trivet(['volumes', 'move', 'default/replicated-db-0', '--to-node', free]),
      /local-db-0 has moved too/,
    );
    await readAtStart();
    t.equal(await get('pod/db-0', '.spec.nodeName'), free);
    t.equal(await get('pvc', '..requests.storage'), '128Mi 128Mi');

    t.match(
      await trivet(['volumes', 'move', 'default/local-db-0', '--to-class', 'replicated']),
      /storageClassName: replicated/,
    );
    t.equal(await readAtStart(), 'saved\nsaved');
    t.match(await inPod('grep " /local " /proc/mounts'), /^\/dev\/drbd/);
    t.equal(await inPod('md5sum /*/holes'), digests);
  }),
);
