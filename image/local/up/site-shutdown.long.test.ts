/** Shuts local nodes down as a site: with the manual's role for a UPS, and without a quorum. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askAgent } from '../../../runtime/admin/client.ts';
import { untilWhole } from '../../../runtime/admin/testing/cluster-waits.ts';
import { trivetAt } from '../../../runtime/testing/commands.ts';
import { until } from '../../../runtime/testing/until.ts';
import type { LocalNode } from './local-node.ts';
import { localCluster, socketOf } from './testing/local-nodes.ts';
import { busyboxImage, upCluster, withNodes } from './testing/up-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);

const manual = readFileSync(new URL('../../../docs/shutting-down.md', import.meta.url), 'utf8');
const [, role = ''] = /```yaml\n(.*?)```/s.exec(manual) ?? [];
const script = 'trap "echo stopped >>/out/ends; exit" TERM; while :; do sleep 1 & wait; done';
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'till' },
  spec: {
    nodeName: 'node-2',
    containers: [
      {
        name: 'till',
        image: busyboxImage,
        command: ['sh', '-c', script],
        volumeMounts: [{ name: 'out', mountPath: '/out' }],
      },
    ],
    volumes: [{ name: 'out', hostPath: { path: '/var/till', type: 'DirectoryOrCreate' } }],
  },
};

t.test('a site shuts down, and comes back', { ...withNodes, timeout }, async (t) => {
  const { nodes, kubectl } = await upCluster(t, 3);
  const [one, two, three] = nodes as [LocalNode, LocalNode, LocalNode];
  const shutdown = (...words: string[]) => trivetAt({ socket: socketOf(one) }).run(['shutdown', ...words]);
  const untilOff = () => until('all nodes are off', () => nodes.every(({ isOn }) => !isOn), 120);
  const ends = () => readFileSync(path.join(two.disk, 'till/ends'), 'utf8');
  const untilStarts = (count: number) =>
    until(
      'the pod runs',
      async () => (await kubectl(['get', 'pod', 'till', '--no-headers'])).match(`1/1 +Running +${count - 1}`),
      180,
    );
  await kubectl(['apply', '-f', '-'], role);
  await kubectl(['create', '-f', '-'], JSON.stringify(pod));
  await untilStarts(1);

  const { server } = JSON.parse(await kubectl(['config', 'view', '--minify', '-o', 'json'])).clusters[0]
    .cluster;
  const as = (token: string) => (words: readonly string[]) =>
    kubectl([
      '--kubeconfig=/dev/null',
      `--server=${server}`,
      '--insecure-skip-tls-verify',
      `--token=${token}`,
      ...words,
    ]);
  const [ups, other] = [
    as(await kubectl(['create', 'token', 'ups', '--namespace=ups'])),
    as(await kubectl(['create', 'token', 'default'])),
  ];
  const post = (query = '') => ['create', '--raw', `/trivet/shutdown${query}`, '-f', '/dev/null'];
  await t.rejects(other(post()), /cannot post path "\/trivet\/shutdown"/);
  await t.rejects(ups(['get', 'pods']), /forbidden/);
  await t.rejects(ups(post('?dryrun=All')), /only parameter is dryRun=All/);
  t.has(JSON.parse(await ups(post('?dryRun=All'))), { isDone: false });
  t.match(await shutdown('--all'), { code: 1, err: /--confirm test/, out: /node-1, node-2, node-3/ });
  t.match(await shutdown('--all', '--confirm', 'other'), { code: 1, err: /is named test/ });
  t.match(await shutdown('--confirm', 'test'), { code: 2, err: /needs --all/ });

  t.match(await shutdown('--all', '--confirm', 'test'), { code: 0 });
  await untilOff();
  t.equal(ends(), 'stopped\n');
  for (const node of nodes) await node.start();
  await untilWhole(localCluster(nodes));
  await untilStarts(2);
  await until(
    'no mark is left',
    async () => !(await kubectl(['get', 'nodes', '-o', 'yaml'])).includes('switched-off'),
    60,
  );
  t.notMatch((await askAgent(socketOf(one), 'status')).warnings.join(), /without a shutdown/);

  await ups(post('?dryRun=All'));
  await Promise.all([two.stop(), three.stop()]);
  await until(
    'the quorum is lost',
    () =>
      kubectl(['get', '--raw=/readyz', '--request-timeout=5s']).then(
        () => false,
        () => true,
      ),
    60,
  );
  t.match(await ups(post()), /off: node-1.*No answer came from node-2, node-3/);
  await untilOff();
});
