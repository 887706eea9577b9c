/** A reboot and the removal of a machine cost no data, on three local nodes. */
import t from 'tap';
import { askAgent, connectAdmin } from '../../../runtime/admin/client.ts';
import { untilWhole } from '../../../runtime/admin/testing/cluster-waits.ts';
import { trivetAt } from '../../../runtime/testing/commands.ts';
import { until } from '../../../runtime/testing/until.ts';
import type { LocalNode } from './local-node.ts';
import { localCluster, socketOf } from './testing/local-nodes.ts';
import { busyboxImage, busyboxRecipe, upCluster, withNodes } from './testing/up-cluster.ts';

const timeout = 1_200_000;
t.setTimeout(timeout);

/** After SIGTERM, the program needs 25 seconds to save its 25 rows, if the file `slow` exists. */
const script = `save() { [ ! -e /data/slow ] || for i in $(seq 25); do sleep 1; echo $i >>/data/rows; done; rm -f /data/slow; exit; }
trap save TERM; while :; do sleep 1 & wait; done`;

function application(name: string, node: string, selector = {}): string {
  const labels = { app: name };
  const preference = {
    matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }],
  };
  const spec = {
    terminationGracePeriodSeconds: 60,
    nodeSelector: selector,
    affinity: {
      nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
    },
    containers: [
      {
        name,
        image: busyboxImage,
        command: ['sh', '-c', script],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
  };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } } };
  const items = [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec: claim },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
  ];
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

t.test('routine commands keep the data of local volumes', { ...withNodes, timeout }, async (t) => {
  const { nodes, kubectl, renewAccess } = await upCluster(t, 3, 'test', busyboxRecipe, { hasSlots: true });
  const [one, , three] = nodes as [LocalNode, LocalNode, LocalNode];
  const trivet = (words: string, node = one) =>
    trivetAt({ socket: socketOf(node) })
      .with({ timeout: 400_000 })
      .run(words.split(' '));
  const inPod = (name: string, command: string) =>
    until(
      `${name} answers`,
      async () => ({ out: await kubectl(['exec', `deployment/${name}`, '--', 'sh', '-c', command]) }),
      180,
    );
  const rows = async () => (await inPod('till', 'wc -l </data/rows')).out;
  const nodeOf = (name: string) =>
    kubectl(['get', 'pods', '-l', `app=${name}`, '-o', 'jsonpath={.items[*].spec.nodeName}']);
  await kubectl(['create', '-f', '-'], application('till', 'node-3'));
  await kubectl(['create', '-f', '-'], application('tied', 'node-3', { 'kubernetes.io/hostname': 'node-3' }));
  await inPod('tied', 'true');
  await inPod('till', 'touch /data/slow');
  t.equal(await nodeOf('till'), 'node-3');

  t.match(await trivet('reboot', three), { code: 0 });
  t.equal(await rows(), '25', 'a reboot honours the grace period');
  await untilWhole(localCluster(nodes));

  await three.stop();
  await until('node-3 is offline', async () =>
    (await askAgent(socketOf(one), 'status')).nodes.some(({ name, online }) => name === 'node-3' && !online),
  );
  t.match(await trivet('remove-node node-3'), {
    code: 1,
    err: /only usable copy of default.tied, default.till.*--lose-volumes/,
  });
  await three.start();
  await untilWhole(localCluster(nodes));
  await rows();

  t.match(await trivet('remove-node node-3'), {
    code: 1,
    err: /default.tied: Its pod.*would not start.*--lose-volumes/s,
  });
  t.notMatch(await kubectl(['get', 'nodes']), 'SchedulingDisabled', 'a refusal leaves the node in use');
  t.equal(await nodeOf('till'), 'node-3', 'and has paused no application');

  const interrupted = await connectAdmin(socketOf(one));
  const steps: string[] = [];
  const onEvent = ({ text }: { text: string }): void => {
    steps.push(text);
    interrupted.close();
  };
  await t.rejects(
    interrupted.request('node.evacuate', { node: 'node-3', skipsObstacles: true }, { onEvent }),
  );
  t.match(steps[0], /Moving default.till/);
  const removal = await trivet('remove-node node-3 --lose-volumes');
  t.match(removal, {
    code: 0,
    out: /only usable copy of default.tied\n.*keep them/s,
  });
  t.notMatch(removal.out, /default.till|factory reset/);
  await until(
    'the removal has replaced the CA',
    async () => (await askAgent(socketOf(one), 'ca', { action: 'status' })).waitingFor === null,
    180,
  );
  await renewAccess();
  t.equal(await rows(), '25', 'the data has moved');
  t.match(await nodeOf('till'), /^node-[12]$/);
});
