/** The whole site shuts down under writes without a sync, and a writer's disk hangs. */
import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { mounted, pod, startOneVolume, untilText } from './one-volume.ts';

const { lab, writers, step, untilHealthy } = await startOneVolume();
const uidOfPod = () => lab.kubectl(['get', 'pod', pod, '--output=jsonpath={.metadata.uid}']);

await step('a shutdown of the site keeps writes without a sync', async (t, { writer, copy, third }) => {
  const uid = await uidOfPod();
  // The stopped program syncs nothing more, and uses up its grace period.
  const sum = await writer.run(`
    kill -STOP $(pidof writer)
    echo 360000 | tee /proc/sys/vm/dirty_expire_centisecs >/proc/sys/vm/dirty_writeback_centisecs
    head -c 30000000 /dev/urandom | tee ${mounted}/unsynced | md5sum`);
  await lab.trivet(['shutdown', '--all', '--confirm', 'lab']);
  t.ok(
    Number(await writer.run(`awk '/^Dirty/ { print $2 }' /proc/meminfo`)) > 25_000,
    'it is only in memory',
  );
  await Promise.all(lab.machines.map((machine) => machine.untilShutDown()));

  for (const machine of [copy, third]) machine.powerOn();
  await untilText(() => lab.kubectl(['get', 'node', writer.name]), /NotReady/);
  // The pod tolerates a lost machine for 15 seconds.
  await pause(30_000);
  writer.powerOn();
  const roles = await untilHealthy();
  t.equal(await roles.writer.run(`md5sum <${mounted}/unsynced`), sum);
  t.equal(await uidOfPod(), uid, 'the pod has waited for its slow machine');
  await untilText(
    () => lab.kubectl(['get', 'nodes', '-o', 'yaml']),
    /^(?!.*(switched-off|unschedulable)).*Node/s,
  );
});

await step('a writer whose disk hangs is reset, and the other copy takes over', async (t, { writer }) => {
  await writer.run('fsfreeze --freeze /var');
  const log = `${lab.paths.logs}/${writer.name}-kernel.log`;
  await untilText(() => readFile(log, 'utf8'), /replicated volume hangs.*sysrq: Resetting/s);
  // A user-mode kernel does not get its network back after a reset.
  await writer.cutPower();
  await writers.untilMoved(pod, writer.name);
  writer.powerOn();
  await t.resolves(untilHealthy());
});
