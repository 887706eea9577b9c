/** Tests the Kubernetes API of the machines with kubectl on the host, as an operator does. */
import path from 'node:path';
import type { Test } from 'tap';
import type { Gateway } from '../../../image/local/qemu/lab/gateway.ts';
import type { Lab } from '../../../image/local/qemu/lab/lab.ts';
import { waitForHa } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { repairLimitSeconds } from './stage.ts';

/**
 * Checks through the router that each of the three running machines answers kubectl and accepts writes. Then
 * checks that the first machine has all these writes, and that its API has the address of every machine.
 */
export async function checkApiFromHost(t: Test, lab: Lab, router: Gateway): Promise<void> {
  const running = lab.machines.filter(({ isRunning }) => isRunning);
  const { nodes } = await waitForHa(running, { limitSeconds: repairLimitSeconds });
  const names = nodes.map(({ name }) => `node/${name}`).toSorted();
  const keys = copyOperatorKey(lab.directory);
  const addresses = router.forwards.map(({ address }) => address);
  for (const [i, forward] of router.forwards.entries()) {
    const file = path.join(lab.directory, `kubeconfig-${i}`);
    const output = await waitUntil(
      { what: `the API at ${forward.address} knows the nodes`, limitSeconds: repairLimitSeconds },
      async () => {
        const kubeconfig = await writeKubeconfig(forward, file, keys);
        const answer = await kubectl(kubeconfig, ['get', 'nodes', '-o', 'name']);
        return answer.trim().split('\n').length === 3 ? answer : null;
      },
    );
    t.same(output.trim().split('\n'), names);
    await kubectl(file, ['create', 'configmap', `from-${i}`, `--from-literal=at=${forward.address}`]);
  }
  const read = async (kind: string, field: string): Promise<string[]> => {
    const words = ['get', kind, '-o', `jsonpath={.items[*].${field}}`];
    return (await kubectl(path.join(lab.directory, 'kubeconfig-0'), words)).split(' ');
  };
  t.same(
    (await read('nodes', 'status.addresses[0].address')).toSorted(),
    addresses,
    "the API shows the machines' addresses",
  );
  t.same(
    await read('configmaps', 'data.at'),
    addresses,
    'the first machine has the writes that each machine has acknowledged',
  );
}
