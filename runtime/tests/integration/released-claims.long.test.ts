/** Replaces the agent of a node by the released 0.5.0 and back, while a StatefulSet writes to its claim. */
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { busyboxImage, upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { killInside } from '../../base/private-host/private-host.ts';
import { version } from '../../base/version.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';

t.setTimeout(900_000);

const manifest = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: till }
spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: till
          image: ${busyboxImage}
          command: [sh, -c, 'printf x >>/part/starts; sleep 1000']
          volumeMounts: [{ name: data, mountPath: /data }, { name: data, mountPath: /part, subPath: part }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
`;

t.test('a claim of 0.5.0 keeps its data through an update and a rollback', withNodes, async (t) => {
  const { nodes, kubectl } = await upCluster(t, 1);
  const node = nodes[0]!;
  if (unpackReleasedProgram(t, releasedCommits['0.5.0'], node.disk) === null) return;
  const untilServedBy = (wanted: string): Promise<boolean> =>
    until(
      `${wanted} runs the node`,
      async () => (await kubectl(['get', 'nodes'])).includes(`trivet.${wanted}`),
      120,
    );
  const withReleased = async (work: () => Promise<void>): Promise<void> => {
    await node.killProgram('agent');
    const agent = node.host.spawn(
      `/var/trivet-${releasedCommits['0.5.0']}`,
      ['agent', '--config', '/var/trivet.json'],
      'ignore',
    );
    await untilServedBy('0.5.0');
    await work();
    await killInside(agent);
    node.startProgram('agent');
    await untilServedBy(version);
  };
  const expectStarts = async (count: number, title: string): Promise<void> => {
    const read = async (): Promise<string | false> => {
      const starts = await kubectl(['exec', 'till-0', '--', 'sh', '-c', 'cat /data/part/starts']);
      return starts.length >= count && starts;
    };
    t.equal(await until(title, read, 120), 'x'.repeat(count), title);
  };
  const replacePod = (): Promise<string> => kubectl(['delete', 'pod', 'till-0']);
  const readVolumes = (): Promise<string> =>
    kubectl(['get', 'pv', '-o', 'jsonpath={.items[*].metadata.uid} {.items[*].spec}']);

  let volumes = '';
  await withReleased(async () => {
    await kubectl(['apply', '-f', '-'], manifest);
    await expectStarts(1, '0.5.0 runs the pod');
    volumes = await readVolumes();
  });
  await kubectl(['apply', '-f', '-'], manifest);
  await expectStarts(1, 'the update restarts nothing');
  await replacePod();
  await expectStarts(2, 'a pod of this version has the data');
  await withReleased(async () => {
    await replacePod();
    await expectStarts(3, '0.5.0 removes that pod, and keeps the data');
  });
  await replacePod();
  await expectStarts(4, 'the second update keeps the data too');
  t.equal(await readVolumes(), volumes, 'the PersistentVolume is unchanged');
});
