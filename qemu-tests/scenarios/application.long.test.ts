/**
 * Three machines run the demo's application while visitors use it. A rolling update loses no request. When a
 * machine loses power, the others answer after a few seconds, and run three replicas again.
 */
import path from 'node:path';
import t from 'tap';
import { findForward, findLeader, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { PortScan, range } from '../../image/local/qemu/switch/testing/port-scan.ts';
import { PageLoad, summarize } from '../../runtime/testing/page-load.ts';
import { findPages, manifest, measureOutage, waitForPage } from '../demo/page.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { buildRecipe } from '../trivet-command.ts';
import { patiently } from './testing/operated-site.ts';
import { formingLimitSeconds, stageLab } from './testing/stage.ts';

t.setTimeout(7_200_000);

/**
 * Three emulated machines on two cores cannot start pods while each gets the demo's 20 requests a second.
 * `runtime/tests/integration/rolling-update.long.test.ts` tests that load without emulation.
 */
const requestsPerSecond = 2;
/** An emulated machine that starts a pod can take seconds to answer. */
const requestLimitMilliseconds = 10_000;

const image = openImage(await buildRecipe('qemu-tests/demo/page-image.yaml', { quiet: true }));
const lab = stageLab(t, image, { direct: true });
const gateway = await lab.addGateway(3);
const machines = await lab.startMachines(3);
const status = await waitForHa(machines, { limitSeconds: formingLimitSeconds });
const leader = await findLeader(machines, status);
const [survivor] = machines.filter((machine) => machine !== leader) as [Machine];
const forward = await findForward(gateway, survivor);
const keys = copyOperatorKey(lab.directory);
const kubeconfig = await patiently('there is a kubeconfig', () =>
  writeKubeconfig(forward, path.join(lab.directory, 'kubeconfig'), keys),
);
const pages = await findPages(gateway, machines);
await patiently('the nodes are ready', () =>
  kubectl(kubeconfig, ['wait', '--for=condition=Ready', ...pages.map(({ nodeName }) => `node/${nodeName}`)]),
);

await t.test('a rolling update loses no request', async (t) => {
  await patiently('the objects exist', () => kubectl(kubeconfig, ['apply', '-f', manifest]));
  await kubectl(kubeconfig, ['rollout', 'status', 'deployment/page', '--timeout=1800s']);
  await waitForPage(pages);
  const load = new PageLoad(pages, requestsPerSecond, requestLimitMilliseconds);
  try {
    await kubectl(kubeconfig, ['set', 'env', 'deployment/page', 'VERSION=2']);
    await kubectl(kubeconfig, ['rollout', 'status', 'deployment/page', '--timeout=1800s']);
  } finally {
    await load.stop();
  }
  const { requests, failures } = summarize(load.since(pages.map(({ name }) => name)));
  t.comment(`${requests} requests`);
  t.equal(failures, 0);
});

await t.test(
  'a machine with containers listens only on the ports in SECURITY.md, and on node ports',
  async (t) => {
    const [address = '', ...others] = gateway.forwards.map((forward) => forward.address);
    const scan = await PortScan.open(await lab.virtualSwitch.addPort('stranger'), address, others);
    t.teardown(() => scan.close());
    t.same(await scan.tcp(), [6443, 7443, 10_250, 30_080]);
    t.same(await scan.udp([...range(1, 1024), 5353, 8472, 10_250, 30_080, 51_820]), [68, 5353, 51_820]);
  },
);

await t.test('the application survives the loss of the leader', async (t) => {
  const outage = await measureOutage(kubeconfig, pages, leader.name, async () => {
    await leader.cutPower();
    return `${leader.name} is off`;
  });
  t.comment(JSON.stringify(outage));
  t.ok(outage.requests > outage.failures, 'the other machines answer');
});
