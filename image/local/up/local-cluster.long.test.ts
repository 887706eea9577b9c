/** Runs a pod on local nodes, and stops, cuts off and starts them. */
import t from 'tap';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { until } from '../../../runtime/testing/until.ts';
import { busyboxImage, upCluster, withNodes } from './testing/up-cluster.ts';

t.setTimeout(900_000);

const manifest = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Service
metadata: { name: till }
spec: { selector: { app: till }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: till, labels: { app: till } }
spec:
  nodeSelector: { kubernetes.io/hostname: node-3 }
  tolerations: [{ operator: Exists }]
  containers:
    - name: till
      image: ${busyboxImage}
      command: [sh, -c, 'echo started | tee -a /data/index.html; httpd -f -h /data']
      securityContext: { privileged: true }
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: memory, mountPath: /memory }
        - { name: shared, mountPath: /shared, mountPropagation: Bidirectional }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data } }
    - { name: memory, emptyDir: { medium: Memory } }
    - { name: shared, hostPath: { path: /mnt/shared, type: DirectoryOrCreate } }
---
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  nodeName: node-1
  tolerations: [{ operator: Exists }]
  containers: [{ name: client, image: ${busyboxImage} }]
`;

t.test('local nodes behave as machines', withNodes, async (t) => {
  const { nodes, network, kubectl } = await upCluster(t, 3);
  const node = nodes[2]!;
  const inPod = (pod: string, script: string): Promise<string> =>
    kubectl(['exec', pod, '--', 'sh', '-c', script]);
  const readPage = (): Promise<string> =>
    until('the Service answers', () => inPod('client', 'wget -q -T 2 -O - http://till/'), 120);
  await kubectl(['apply', '-f', '-'], manifest);
  t.equal(await readPage(), 'started', 'a pod reaches a Service on another node by its name');

  await t.test('a node has real mounts, and the directories of a kubelet', async (t) => {
    t.equal(await inPod('till', 'stat -f -c %T /memory'), 'tmpfs');
    await inPod('till', 'mkdir /shared/new && mount -t tmpfs new /shared/new && echo seen >/shared/new/file');
    t.equal(await runScript(node.host, 'cat /mnt/shared/new/file'), 'seen');
    t.match(
      await runScript(node.host, 'cat /var/log/containers/till_default_till-*.log'),
      /stdout F started/,
    );
    t.equal(await runScript(node.host, 'cat /var/lib/kubelet/pods/*/volumes/*/pvc-*/index.html'), 'started');
    await t.rejects(runScript(node.host, 'mkdir /data'), /Read-only/);
  });

  await t.test('a program that crashes is started again, and the pod keeps running', async (t) => {
    await runScript(node.host, 'kill -KILL $(pidof containerd helper)');
    await node.killProgram('agent');
    await t.rejects(runScript(network.host, `nc -w 2 ${node.address} 6443 </dev/null`), /refused/);
    node.startProgram('agent');
    t.equal(await until('exec works again', () => inPod('till', 'cat /data/index.html'), 120), 'started');
  });

  await t.test('a DNS question waits while the agent restarts', async (t) => {
    const server = await inPod('till', "awk '/^nameserver/ { print $2 }' /etc/resolv.conf");
    await node.killProgram('agent');
    // Neither another node nor a second attempt may bring the answer.
    await runScript(node.host, 'nft flush set ip trivet-services dns-with-backup');
    const question = `nslookup -type=a -retry=1 -timeout=120 till.default.svc.cluster.local ${server}`;
    const answer = runScript(node.host, question).catch(String);
    await until('the client has its socket', () => runScript(node.host, `netstat -un | grep ${server}:53`));
    node.startProgram('agent');
    t.match(await answer, /Name:\s+till\.default/);
  });

  await t.test('a node that is cut off answers nobody, until it is connected again', async (t) => {
    await node.cutOff();
    await t.rejects(runScript(network.host, `ping -c 1 -W 1 ${node.address}`));
    await node.reconnect();
    t.equal(await readPage(), 'started');
  });

  await t.test('a stopped node returns with its pod and its claim', async (t) => {
    await node.stop();
    await node.start();
    t.equal(await readPage(), 'started\nstarted');
  });
});
