/**
 * Boots a real-time kernel under Secure Boot on three CPUs. A pod uses the device of a driver from outside
 * the kernel, and Guaranteed pods get CPUs alone, also after restarts of the agent and of the machine.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { noAnswer } from '../../../runtime/testing/tolerated-errors.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { inspectSite, patiently, reachNode } from '../testing/operated-site.ts';
import { calm, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

const image = await stageImage('qemu-tests/scenarios/testing/real-time.yaml');
const lab = stageLab(t, image, { ...calm, memoryMebibytes: 1_024 });
const gateway = await lab.addGateway(1);
const machine = await lab.addMachine({ secureBoot: { variablesFile: null } });
const threeCpus = { extraArguments: ['-smp', '3'] };
await machine.powerOn(threeCpus);
await waitForCluster([machine], formingLimitSeconds);
const node = await reachNode({ lab, gateway, keys: copyOperatorKey(lab.directory) }, machine);
t.teardown(async () => {
  if (!t.passing()) await inspectSite(t, { lab, nodes: [node] });
});

/** Prints the processes whose command line matches. BusyBox may put a name in braces before that line. */
const definePids = `pids() {
  ps -o pid,args | awk -v pattern="$1" '{ pid = $1; sub(/^ *[0-9]+ +([{][^}]*[}] )?/, "") } $0 ~ pattern { print pid }'
}`;

/** Runs a script as root, among the machine's processes. */
function runAsRoot(script: string): Promise<string> {
  return node.kubectl('exec', 'observer', '--', '/usr/bin/busybox', 'sh', '-c', `${definePids}\n${script}`);
}

const observe = (script: string) => patiently('the observer answers', () => runAsRoot(script));

/** Returns the CPUs on which the threads may run, for the processes whose command line matches. */
async function cpusOf(pattern: string): Promise<string> {
  const files = `for pid in $(pids '${pattern}'); do cat /proc/$pid/task/*/status; done`;
  return (await observe(`${files} | awk '/^Cpus_allowed_list/ { print $2 }' | sort -u | xargs`)).trim();
}

const untilRuns = (pattern: string) =>
  patiently(`${pattern} runs`, async () => (await cpusOf(pattern)) || null);

/** Each pod sleeps for another number of seconds, by which the observer finds its process. */
async function startGuaranteed(name: string, seconds: number): Promise<void> {
  const container = {
    name: 'main',
    image: 'trivet.local/shell:1',
    command: ['/usr/bin/busybox', 'sleep', String(seconds)],
    resources: { limits: { cpu: '1', memory: '32Mi' } },
  };
  const spec = { terminationGracePeriodSeconds: 1, containers: [container] };
  const file = path.join(lab.directory, `${name}.json`);
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }));
  await patiently(
    `${name} is created`,
    () => node.kubectl('apply', '--validate=false', '-f', file),
    noAnswer,
  );
}

const sleeper = (seconds: number): string => `^/usr/bin/busybox sleep ${seconds}`;
const [agent, shared] = ['^/usr/bin/trivet agent', sleeper(999_999)];

await t.test('under Secure Boot, the real-time kernel loads v4l2loopback', { timeout }, async (t) => {
  await untilRuns(shared);
  const facts = await observe('uname -v; cat /sys/module/v4l2loopback/taint; dmesg | grep -i "locked down"');
  t.match(facts, /PREEMPT_RT/);
  t.match(facts, /Kernel is locked down from EFI Secure Boot/);
  t.match(facts, /^O$/m, 'the module is from outside the kernel (O), and its signature is accepted (no E)');
});

await t.test('the system and its interrupts stay on the first CPU', { timeout }, async (t) => {
  for (const pattern of [
    agent,
    '^.kworker/u',
    '^[^ ]*containerd-shim',
    '^[^ ]*systemd-journald',
    '^[^ ]*/(init|systemd)( |$)',
  ])
    t.equal(await cpusOf(pattern), '0', pattern);
  const table = await observe('cat /proc/interrupts');
  const rows = [...table.matchAll(/^ *(\d+): +\d+ +(\d+) +(\d+) +(.*)$/gm)];
  t.ok(rows.length > 5, 'the machine has interrupts');
  // A disk has a queue for each CPU, whose interrupt answers only the requests of that CPU.
  const ofDevices = rows.filter(([, , , , name]) => !/-req\.\d+$/.test(name!.trim()));
  t.strictSame(
    ofDevices.filter(([, , one, two]) => one !== '0' || two !== '0').map(([line]) => line),
    [],
  );
  const threads = await cpusOf('^.irq/[0-9]+-(ttyS0|acpi|i8042)');
  t.equal(threads, '0', 'so do the threads of the interrupts');
  const counts = '--output=jsonpath={.items[0].status.capacity.cpu} {.items[0].status.allocatable.cpu}';
  t.equal(await node.kubectl('get', 'nodes', counts), '3 2');
});

await t.test(
  'a Guaranteed pod has its CPU alone, also after the agent has restarted',
  { timeout },
  async (t) => {
    t.equal(await cpusOf(shared), '0-2');
    await startGuaranteed('first', 111_111);
    t.equal(await untilRuns(sleeper(111_111)), '1');
    t.equal(await cpusOf(shared), '0,2', 'a running pod has left the CPU');

    const findAgent = `pids '${agent}' | head -n 1`;
    const before = await observe(findAgent);
    // The answer may be lost with the agent.
    await runAsRoot(`kill -9 ${before}`).catch(() => {});
    await patiently('the agent has restarted', async () => (await observe(findAgent)) !== before || null);
    await startGuaranteed('second', 222_222);
    t.equal(await untilRuns(sleeper(222_222)), '2');
    t.strictSame(
      [await cpusOf(sleeper(111_111)), await cpusOf(shared), await cpusOf(agent)],
      ['1', '0', '0'],
    );
    const quotas = `cd /sys/fs/cgroup$(cut -d: -f3 /proc/$(pids '${sleeper(222_222)}')/cgroup); cat cpu.max ../cpu.max`;
    t.equal(await observe(quotas), 'max 100000\nmax 100000\n', 'no quota pauses the pod');
  },
);

await t.test('the CPU of a deleted pod is shared again', { timeout }, async (t) => {
  await node.kubectl('delete', 'pod', 'first');
  t.equal(await cpusOf(shared), '0-1');
});

await t.test('an unprivileged pod reads a frame from the driver’s device', { timeout }, async (t) => {
  t.match(await node.kubectl('logs', 'camera'), /^a frame$/m);
});

await t.test('a pod has the same CPU after a power cut', { timeout }, async (t) => {
  await machine.cutPower();
  await machine.powerOn(threeCpus);
  t.equal(await untilRuns(sleeper(222_222)), '2', 'although the first free CPU is 1');
  t.strictSame([await cpusOf(shared), await cpusOf(agent)], ['0-1', '0']);
});
