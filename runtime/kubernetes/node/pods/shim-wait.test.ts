import path from 'node:path';
import t from 'tap';
import { runScript } from '../../../base/private-host/private-host.ts';
import { until } from '../../../testing/until.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';
import { savedExitCode } from './shim-wait.ts';

t.setTimeout(600_000);

t.test(
  'save-exits keeps the exit code of a container that nobody follows',
  { skip: whyNoContainers() },
  async (t) => {
    const { engine, create, untilPhase } = await openNode(t);
    const { containerd, client } = engine;
    await create('web', ['sh', '-c', 'sleep 1000; exit 7']);
    await untilPhase('web', 'Running');
    const id = (await client.listContainers({})).containers[0]?.id ?? '';
    const state = path.join(containerd.directory, 'state');
    const bundles = `${state}/io.containerd.runtime.v2.task/k8s.io`;
    await containerd.kill();
    await runScript(
      containerd.host,
      `first=$(cat ${bundles}/${id}/init.pid)
    while [ -e /proc/$first ]; do kill $(cat /proc/$first/task/$first/children); sleep 0.1; done
    mkdir ${state}/trivet-exits && /usr/lib/trivet/native save-exits ${bundles} ${state}/trivet-exits`,
    );
    await containerd.start();
    t.equal(await until('the code is saved', async () => savedExitCode({ state, root: '/' }, id), 10), 7);
  },
);
