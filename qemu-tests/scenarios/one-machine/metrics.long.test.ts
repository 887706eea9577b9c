/** Reads the metrics of a real image, where the agent has systemd's sandbox and cgroups v2. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { configCredential } from '../../../image/local/qemu/machine/config-credential.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { greedyPod, smallClaim } from '../testing/greedy-pods.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(3_600_000);
const lab = stageLab(t, await stageImage(aloneRecipe), { direct: true, memoryMebibytes: 768 });
const forward = (await lab.addGateway(1)).forwards[0]!;
const machine = await lab.addMachine({
  firmwareStrings: configCredential('node: { containers: auto }'),
});
const kubeconfig = path.join(lab.directory, 'kubeconfig');
const keys = copyOperatorKey(lab.directory);
const run = (...words: string[]) => kubectl(kubeconfig, words);
const untilDone = (what: string, attempt: () => Promise<string>) =>
  waitUntil(
    { what, limitSeconds: formingLimitSeconds, pauseMilliseconds: 3_000 },
    async () => (await attempt()) || null,
  );

const script = `for file in /v/a /dev/shm/a; do dd if=/dev/zero of=$file bs=1M count=8 conv=fsync; done 2>/dev/null
  cd /sys/fs/cgroup; while :; do echo current $(cat memory.current memory.stat); sleep 5; done`;
const items = [smallClaim, greedyPod('writer', script, { persistentVolumeClaim: { claimName: 'big' } })];
const file = path.join(lab.directory, 'objects.json');
writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

await machine.powerOn();
await waitForCluster([machine], formingLimitSeconds);
await untilDone('there is a kubeconfig', () => writeKubeconfig(forward, kubeconfig, keys));
await untilDone('the pod exists', () => run('apply', '--validate=false', '-f', file));
await untilDone('the pod has written its files', () => run('logs', 'writer'));
const node = await run('get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}');

const expected = {
  'metrics/node': [
    /^node_cpu_seconds_total\{/m,
    /^node_disk_written_bytes_total\{.* [1-9]/m,
    /^node_filesystem_readonly\{.*mountpoint="\/var"\} 0$/m,
    /^node_network_up\{.* 1$/m,
    /^node_nf_conntrack_entries \d/m,
    /^node_systemd_unit_state\{name="trivet.service",state="active"\} 1$/m,
    /^trivet_data_lifetime_written_bytes [1-9]/m,
    /^trivet_system_info\{name="alone"/m,
  ],
  'metrics/cadvisor': [
    /^container_fs_writes_bytes_total\{container="main".* \d{7,}$/m,
    /^container_memory_working_set_bytes\{container="",id="\/",.* \d{9}$/m,
    /^container_network_transmit_bytes_total\{.*pod="writer"/m,
  ],
  metrics: [/^kubelet_volume_stats_used_bytes\{.*"big"\} 8\d{6}$/m],
  'stats/summary': [/"name":"kubelet".*"name":"runtime".*"name":"pods"/, /"process_count":[1-9]/, /"logs":/],
};

for (const [page, patterns] of Object.entries(expected))
  await t.test(`the agent can read the sources of /${page}`, async (t) => {
    let text = '';
    const missing = () => patterns.filter((pattern) => !pattern.test(text));
    // A page leaves out the sources that answer slowly, and has them at a later request.
    await waitUntil(
      { what: 'the page is complete', limitSeconds: 180, pauseMilliseconds: 3_000 },
      async () => {
        text = await run('get', '--raw', `/api/v1/nodes/${node}/proxy/${page}`);
        return missing().length === 0 || null;
      },
    ).catch(() => t.comment(text));
    t.same(missing().map(String), []);
  });

await t.test("kubectl top leaves out the pod's idle cache, and the Node names port 10250", async (t) => {
  const table = await untilDone('the pod is measured', () => run('top', 'pod', 'writer'));
  const shown = Number(/ (\d+)Mi/.exec(table)?.[1]);
  const counters = await run('logs', 'writer', '--tail=1');
  const mebibytesOf = (name: string) => Number(new RegExp(`\\b${name} (\\d+)`).exec(counters)?.[1]) / 2 ** 20;
  t.comment(counters);
  t.equal(mebibytesOf('shmem'), 8);
  t.ok(mebibytesOf('inactive_file') >= 8, 'the kernel still has the file of the PVC in its cache');
  // The pod is also charged for the pages of its program, if it is the first to read them.
  const working = Math.floor(mebibytesOf('current') - mebibytesOf('inactive_file'));
  t.ok(Math.abs(shown - working) <= 1, `${shown} MiB are shown, and the kernel counts ${working}`);
  t.equal(await run('get', 'node', node, '-o', 'jsonpath={..kubeletEndpoint.Port}'), '10250');
});
