/** Local claims on the data partition, with real quotas and a node that is removed. */
import { writeFileSync } from 'node:fs';
import t from 'tap';
import { busyboxImage, withNodes } from '../../image/local/up/testing/up-cluster.ts';
import { until } from '../../runtime/testing/until.ts';
import { startLab } from './lab/lab.ts';
import { clearLabDirectory, labDirectory } from './lab/lab-directory.ts';

const timeout = 2_700_000;
t.setTimeout(timeout);

const statefulSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - { name: db, image: "${busyboxImage}", command: [busybox, sleep, 1h], volumeMounts: [{ name: v, mountPath: /v }] }
  volumeClaimTemplates:
    - metadata: { name: v, annotations: { trivet.local/enforce-size: "false" } }
      spec: { storageClassName: local, accessModes: [ReadWriteOnce], resources: { requests: { storage: 4Mi } } }
`;

t.test(
  'a claim gets its limit when asked, and is lost with its node',
  { ...withNodes, timeout },
  async (t) => {
    await clearLabDirectory();
    await using lab = await startLab(labDirectory);
    await lab.untilReady();
    const run = (line: string) => lab.kubectl(line.split(' '));
    const inPod = (script: string) =>
      lab.kubectl(['exec', 'db-0', '--', 'busybox', 'sh', '-c', `(${script}) 2>&1; true`]);
    const expect = async (read: () => Promise<string>, pattern: RegExp) => {
      const check = async () => {
        const text = await read();
        if (!pattern.test(text)) throw new Error(text);
        return true;
      };
      t.ok(await until(`the answer matches ${pattern}`, check, 180), String(pattern));
    };
    const enforce = (wish: boolean) =>
      run(`annotate --overwrite pvc v-db-0 trivet.local/enforce-size=${wish}`);
    const write = (name: string) => inPod(`mkdir -p /v/a/b; dd if=/dev/zero of=/v/a/b/${name} bs=1M count=6`);
    // The first machine must survive, because the commands go there.
    await run('cordon node-1');
    writeFileSync(`${lab.outside}/db.yaml`, statefulSet);
    await lab.kubectl(['apply', '--validate=false', '-f', `${lab.outside}/db.yaml`]);
    await expect(() => write('old'), /6\+0 records out/);
    await inPod('mkfifo /v/pipe; ln -s a /v/link');

    await enforce(true);
    await expect(() => run('get pv -o yaml'), /size-limit: enforced/);
    t.match(await write('new'), /quota exceeded/);
    t.match(
      await inPod('wc -c /v/a/b/old; df -m /v'),
      /^6291456 .* 4 +4 +0 100%/s,
      'old files stay, and count',
    );
    await enforce(false);
    await expect(() => write('new'), /6\+0 records out/);

    const node = await run('get pod db-0 -o jsonpath={.spec.nodeName}');
    const volume = await run('get pv -o name');
    await run('uncordon node-1');
    await lab.machines.find(({ name }) => name === node)!.cutPower();
    await expect(() => lab.trivet(['remove-node', node, '--force']), /./);
    // The removal replaces the cluster's CA.
    await expect(() => run('get nodes').catch(String), /unknown authority|Unauthorized/);
    await lab.renewAccess();
    await expect(() => run('describe pvc'), /Status: +Lost.*ClaimLost.*trivet restore/s);
    await expect(() => run('describe pod'), /the data of persistentvolumeclaim "v-db-0" is lost/);
    await run('delete --wait=false pvc/v-db-0 pod/db-0');
    await expect(() => inPod('ls /v | wc -l'), /^0/);
    t.notMatch(await run('get pv -o name'), volume);
  },
);
