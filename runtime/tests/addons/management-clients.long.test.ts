/** Three local nodes whose `node.managementFrom` names neither their network nor each other. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { localCluster } from '../../../image/local/up/testing/local-nodes.ts';
import {
  busyboxImage,
  busyboxRecipe,
  upCluster,
  withNodes,
} from '../../../image/local/up/testing/up-cluster.ts';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(900_000);

const [operator, stranger] = ['192.168.77.1', '192.168.77.50'];

t.test('the setting shuts out strangers, but no member and no pod', withNodes, async (t) => {
  t.setTimeout(900_000);
  const recipe = path.join(t.testdir(), 'limited.yaml');
  writeFileSync(recipe, `extends: ${busyboxRecipe}\nnode: { managementFrom: [${operator}] }\n`);
  const { nodes, network, kubectl } = await upCluster(t, 3, 'test', recipe);
  const [first, last] = [nodes[0]!, nodes[2]!];
  await runScript(network.host, `ip address add ${stranger}/24 dev switch`);
  const dial = `const socket = require('node:net').connect({ localAddress: '${stranger}', host: '${first.address}', port: Number(process.argv[1]) });
    socket.on('connect', () => process.exit(0)).on('error', () => process.exit(1));`;
  const openForStranger = async (): Promise<string> => {
    const ports = ['6443', '7443', '10250'];
    const ends = await Promise.all(
      ports.map((port) => once(network.host.spawnInNetwork(process.execPath, ['-e', dial, port]), 'exit')),
    );
    return ports.filter((_, index) => ends[index]?.[0] === 0).join();
  };
  const untilOpen = (ports: string) =>
    t.resolves(until(`a stranger reaches "${ports}"`, async () => (await openForStranger()) === ports, 60));
  await untilOpen('');

  const script = nodes.map(({ address }) => `nc -w 5 ${address} 6443 </dev/null`).join(' && ');
  await kubectl([
    'run',
    'client',
    `--image=${busyboxImage}`,
    '--command',
    '--',
    'sh',
    '-c',
    `until ${script}; do sleep 1; done; exec httpd -f`,
  ]);
  await t.resolves(
    until(
      'a pod reaches the API of each node',
      () => kubectl(['exec', 'client', '--', 'sh', '-c', `${script} && echo yes`]),
      120,
    ),
  );

  await last.stop();
  await untilOpen('7443');
  await last.start();
  await untilWhole(localCluster(nodes));
  await untilOpen('');
});
