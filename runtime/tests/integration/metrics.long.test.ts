/**
 * Reads the metrics of three local nodes as users and their tools do, and lets an autoscaler follow a real
 * load.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { busyboxImage, upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { killInside } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { scrape } from './testing/scrape.ts';

t.setTimeout(1_200_000);

const manifest = readFileSync(path.join(import.meta.dirname, 'testing/measured-workloads.yaml'), 'utf8');
const apiService = `
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1beta1.metrics.k8s.io }
spec:
  { group: metrics.k8s.io, version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100,
    insecureSkipTLSVerify: true, service: { namespace: kube-system, name: metrics-server } }
`;
/** Prints the working set of the cgroup in which it runs, in v2 or v1. */
const printWorkingSet = `cd /sys/fs/cgroup; cd memory 2>/dev/null
used=$(cat memory.current memory.usage_in_bytes 2>/dev/null)
echo $(((used - $(grep inactive_file memory.stat | tail -1 | cut -d' ' -f2)) / 1048576))`;

t.test('metrics and autoscaling', withNodes, async (t) => {
  const { nodes, network, kubectl } = await upCluster(t, 3);
  const [first, second, third] = nodes as [LocalNode, LocalNode, LocalNode];
  const run = (line: string): Promise<string> => kubectl(line.split(' '));
  const untilPort = (node: LocalNode, port: number) =>
    until(
      `${node.name} names ${port}`,
      async () => (await run(`get node ${node.name} -o jsonpath={..kubeletEndpoint.Port}`)) === `${port}`,
    );
  const top = async (words: string) =>
    (await run(`top ${words} --no-headers`))
      .split(/\s+/)
      .slice(1)
      .map((cell) => Number.parseInt(cell, 10));
  await kubectl(
    ['apply', '-f', '-'],
    manifest.replaceAll('IMAGE', busyboxImage).replaceAll('NODE', second.name),
  );
  await run('wait pod/steady --for=condition=Ready --timeout=120s');
  const secret = (name: string) =>
    run(`exec steady -- busybox cat /var/run/secrets/kubernetes.io/serviceaccount/${name}`);
  const login = { ca: await secret('ca.crt'), token: await secret('token') };
  const get = (page: string, token = login.token) =>
    scrape(network.host.pid, `https://${second.address}:10250${page}`, { ...login, token });

  await t.test('kubectl top answers at once, and agrees with the cgroups', async (t) => {
    t.equal((await run('top nodes')).match(/\d+m +\d+% +\d+Mi/g)?.length, 3);
    await until(
      'the pod uses its limit of 100m',
      async () => Math.abs((await top('pod steady'))[0]! - 100) <= 5,
    );
    const inPod = Number(await kubectl(['exec', 'steady', '--', 'sh', '-c', printWorkingSet]));
    const [, ofPod = 0] = await top('pod steady');
    t.ok(inPod >= 20 && Math.abs(ofPod - inPod) <= 2, `the pod has ${ofPod} MiB, and its cgroup ${inPod}`);
    await until("the node's memory is that of its cgroup", async () => {
      const [, , ofNode = 0] = await top(`node ${second.name}`);
      return (
        Math.abs(
          ofNode - Number(await text(second.host.spawn('sh', ['-c', printWorkingSet], 'pipe').stdout!)),
        ) <= 5
      );
    });
  });

  await t.test("a pod's token and CA open the pages that its role names", async (t) => {
    await untilPort(second, 10_250);
    for (const [page, pattern] of [
      ['/metrics', /^kubelet_volume_stats_inodes_used\{.*"steady-data"\} 2$/m],
      ['/metrics', /^kubelet_pod_start_duration_seconds_count 2$/m],
      ['/metrics/resource', /^container_cpu_usage_seconds_total\{.*"steady"\} [\d.]+ \d{13}$/m],
      ['/metrics/cadvisor', /^container_network_receive_bytes_total\{.*"steady".* [1-9]/m],
      ['/metrics/probes', /^prober_probe_total\{.*"successful"\} [1-9]/m],
      ['/metrics/node', /^trivet_cluster_members 3$/m],
      ['/stats/summary', /"rootfs":.*"logs":.*"pvcRef":/],
      ['/pods', /^403 .*nodes\/proxy/],
      ['/api/v1/pods', /^404 /],
    ] as const)
      t.match(await get(page), pattern, page);
    for (const token of ['', 'wrong']) t.match(await get('/metrics', token), /^401 /);
  });

  await t.test('an autoscaler follows a load up and down', async (t) => {
    const untilReplicas = (count: number) =>
      run(`wait deployment/web --for=jsonpath={.status.readyReplicas}=${count} --timeout=140s`);
    const flag = path.join(second.disk, 'tmp/load');
    writeFileSync(flag, 'on');
    await untilReplicas(3);
    writeFileSync(flag, '');
    await untilReplicas(1);
    t.match(await run('describe hpa web'), /to 3, because cpu is above its target.*to 1, because/s);
  });

  await t.test('an APIService replaces the built-in metrics until it is deleted', async (t) => {
    await kubectl(['create', '-f', '-'], apiService);
    await until('the missing server is asked', () =>
      run('top nodes').then(
        () => false,
        () => true,
      ),
    );
    await kubectl(['delete', '-f', '-'], apiService);
    t.match(await until('the built-in metrics return', () => run('top pods')), 'steady');
  });

  await t.test('a pod can have the port, and a member of 0.5.0 still reaches all pods', async (t) => {
    const overrides = JSON.stringify({
      spec: { nodeName: third.name, hostNetwork: true, terminationGracePeriodSeconds: 1 },
    });
    await run(
      `run hook --image ${busyboxImage} --port 10250 --overrides ${overrides} --command -- busybox httpd -f -p 10250`,
    );
    await untilPort(third, 6443);
    await until('the pod listens', async () =>
      (await run('exec hook -- busybox netstat -ltn')).match(/:10250 /),
    );
    if (unpackReleasedProgram(t, releasedCommits['0.5.0'], first.disk) !== null) {
      await first.killProgram('agent');
      const agent = first.host.spawn(
        `/var/trivet-${releasedCommits['0.5.0']}`,
        ['agent', '--config', '/var/trivet.json'],
        'ignore',
      );
      await until('0.5.0 runs', async () => (await run(`get node ${first.name}`)).includes('trivet.0.5.0'));
      await untilPort(second, 10_250);
      t.equal(await run('logs steady'), 'started');
      t.equal(await run('exec steady -- busybox echo hello'), 'hello');
      await killInside(agent);
      first.startProgram('agent');
      await untilPort(first, 10_250);
    }
    await run('delete pod hook');
    t.ok(await untilPort(third, 10_250));
  });

  await t.test('kubectl top shows the other nodes while one is cut off', async (t) => {
    await third.cutOff();
    const lost = async () => /.*unknown.*/s.exec(await run('top nodes'))?.[0];
    t.equal((await until('a node is unknown', lost)).match(/\d+Mi/g)?.length, 2);
  });

  await t.test('a node without a quorum still answers a token that it knows', async (t) => {
    await get('/metrics/node');
    await first.cutOff();
    const lost = async () => /^trivet_cluster_has_leader 0$/m.test(await get('/metrics/node'));
    await until('the node has no leader', lost);
    // The API's own cache of tokens lasts 10 seconds.
    const expired = performance.now() + 15_000;
    const page = await until(
      'the cache has expired',
      async () => performance.now() > expired && (await get('/metrics/cadvisor')),
    );
    t.match(page, /^200 .*pod="steady"/s);
  });
});
