/**
 * Tests that the agent starts the container engine, runs a pod, and leaves the machine enough memory. The
 * machine has settings of its own, such as a fixed address.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askInfo, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab, withBootFiles } from '../testing/stage.ts';

/**
 * The most memory that the whole system of an idle node with containerd may use, in MiB. The page cache is
 * not included.
 */
const maxMemoryMebibytes = 220;

/**
 * Makes systemd-tmpfiles create a file at the start. If the file exists, the machine tests its container
 * engine.
 */
const request = Buffer.from('f /run/check-containers\n').toString('base64');
/** Allows containers, because this image does not run them by default. */
const config = Buffer.from('node: { containers: auto }\n').toString('base64');

t.setTimeout(3_600_000);
const image = await stageImage(aloneRecipe);
const lab = stageLab(t, image, { direct: true });
const router = await lab.addGateway(1);
const { address } = router.forwards[0]!;
const settings = `hostname: kitchen-1
network:
  interfaces: [{ name: eth0, dhcp: false, addresses: [${address}/24] }]
  dns: [192.0.2.53]
proxy: { https: "http://192.0.2.3:3128" }
`;
const machine = await lab.addMachine({
  image: withBootFiles(image, lab.directory, { 'machine.yaml': settings }),
  firmwareStrings: [
    `io.systemd.credential.binary:tmpfiles.extra=${request}`,
    `io.systemd.credential.binary:trivet.config=${config}`,
  ],
});

/** The results that check-containers.sh has printed. */
function results(): Readonly<Record<string, string>> {
  const found = machine.console.lines.flatMap((line) => {
    const [, name, result] = /check-containers: ([^:]+): (.*?)\s*$/.exec(line) ?? [];
    return name === undefined || result === undefined ? [] : [[name, result] as const];
  });
  return Object.fromEntries(found);
}

await t.test('containerd answers, and the kernel has what pods need', async (t) => {
  await machine.powerOn();
  await waitForCluster([machine], formingLimitSeconds);
  await waitUntil(
    {
      what: 'the machine has tested its container engine',
      limitSeconds: formingLimitSeconds,
      report: () => machine.report(),
    },
    async () => (results().finished === undefined ? null : true),
  );
  const { 'memory in MiB': memory, ...others } = results();
  t.same(others, {
    'containerd answers': 'ok',
    'the engine is mounted from': '/usr/lib/trivet/engine.erofs',
    'crun starts': 'ok',
    'the helper starts': 'ok',
    'CNI plugin': 'ok',
    'pod links': 'ok',
    WireGuard: 'ok',
    wg: 'ok',
    rules: 'ok',
    'host name': 'kitchen-1',
    'name servers': '192.0.2.53',
    'proxy of containerd': 'HTTPS_PROXY=http://192.0.2.3:3128',
    ip_forward: '1',
    'addresses of pod links': '0',
    finished: 'ok',
  });
  t.comment(`${memory} MiB are in use`);
  t.ok(Number(memory) < maxMemoryMebibytes, `${memory} MiB are less than ${maxMemoryMebibytes}`);
});

await t.test('a pod runs an image from the root file system', async (t) => {
  const kubeconfig = await writeKubeconfig(
    router.forwards[0]!,
    path.join(lab.directory, 'kubeconfig'),
    copyOperatorKey(lab.directory),
  );
  const pod = path.join(lab.directory, 'pod.json');
  const { name } = await askInfo(machine);
  t.equal(name, 'kitchen-1');
  writeFileSync(
    pod,
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web' },
      spec: {
        nodeName: name,
        containers: [{ name: 'web', image: 'trivet.local/web:1' }],
      },
    }),
  );
  await waitUntil(
    { what: 'the namespace has its service account, which a pod needs', limitSeconds: formingLimitSeconds },
    async () => kubectl(kubeconfig, ['create', '-f', pod]),
  );
  await waitUntil(
    {
      what: 'the pod runs',
      limitSeconds: formingLimitSeconds,
      report: () => machine.report(),
    },
    async () => {
      const phase = await kubectl(kubeconfig, ['get', 'pod', 'web', '-o', 'jsonpath={.status.phase}']);
      return phase === 'Running' ? true : null;
    },
  );
  const page = ['busybox', 'wget', '-q', '-O', '-', 'http://127.0.0.1:8080/'];
  t.equal(await kubectl(kubeconfig, ['exec', 'web', '--', ...page]), 'hello\n');
  const question = ['busybox', 'nslookup', 'kubernetes.default.svc.cluster.local'];
  const answer = await kubectl(kubeconfig, ['exec', 'web', '--', ...question]);
  t.match(
    answer,
    /Server:\s+10\.96\.0\.10\b[\s\S]*Address:\s+10\.96\.0\.1\b/,
    'the DNS server of the cluster answers',
  );
});

await t.test('the cluster has applied the manifests in the image', async (t) => {
  const kubeconfig = path.join(lab.directory, 'kubeconfig');
  const menu = await waitUntil(
    { what: 'the object exists', limitSeconds: formingLimitSeconds, report: () => machine.report() },
    async () => kubectl(kubeconfig, ['get', 'configmap', 'menu', '-o', 'jsonpath={.data.today}']),
  );
  t.equal(menu, 'soup');
});

await t.test('the machine has what charts expect', async (t) => {
  const kubeconfig = path.join(lab.directory, 'kubeconfig');
  await kubectl(kubeconfig, ['create', '-f', path.join(import.meta.dirname, '../testing/chart-pod.yaml')]);
  await waitUntil(
    { what: 'the pod has ended', limitSeconds: formingLimitSeconds, report: () => machine.report() },
    async () =>
      /Succeeded|Failed/.exec(
        await kubectl(kubeconfig, ['get', 'pod', 'chart', '-o', 'jsonpath={.status.phase}']),
      ),
  ).catch(async (error) => t.error(error, await kubectl(kubeconfig, ['describe', 'pod', 'chart'])));
  const logOf = async (container: string): Promise<readonly string[]> =>
    (await kubectl(kubeconfig, ['logs', 'chart', '-c', container])).trim().split('\n');
  t.same(await logOf('redirect'), ['tun', 'bridge', 'vxlan', 'macvlan', 'writable', 'logs', 'volumes']);
  t.same(await logOf('main'), ['hello', 'hello', '600 1000', 'TZif', '1048576', '13']);
});
