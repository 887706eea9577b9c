/** The life of one replicated volume in the lab, with the failures that the random run does not cause. */
import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { countAcknowledged } from './history.ts';
import { claim, countCopies, mounted, pod, startOneVolume, untilText } from './one-volume.ts';

const { lab, writers, step } = await startOneVolume();
const drbdsetup = '/usr/lib/drbd/drbdsetup-84';
const stopReplicas = readFileSync('runtime/components/storage/scripts/stop-replicas', 'utf8');
const starts = () => writers.historyOf(pod).length;
const volumes = () => lab.trivet(['volumes']);

await step('the volume grows, and agents restart, while the pod runs', async (t, { writer, copy }) => {
  const before = starts();
  await lab.kubectl(['patch', 'pvc', claim, '-p', '{"spec":{"resources":{"requests":{"storage":"200Mi"}}}}']);
  await untilText(() => lab.kubectl(['get', 'pvc']), /200Mi/);
  t.ok(Number(await writer.run(`df -m ${mounted} | awk 'END { print $2 }'`)) > 160);
  t.notMatch(await writer.run('dmesg'), /resize aborted/, 'the file system waits for the new size');
  for (const machine of [writer, copy]) await machine.run('kill -KILL $(cat /run/agent.pid /run/helper.pid)');
  await untilText(volumes, /Healthy/);
  await writers.untilWriting();
  t.equal(starts(), before);
});

await step('a full disk does not affect its copy', async (t, { writer, copy }) => {
  await copy.run('fallocate -l 8G /var/ballast; dd if=/dev/zero of=/var/rest bs=4k; true');
  t.match(await copy.run('df /var'), '100%');
  await writer.run(`dd if=/dev/urandom of=${mounted}/large bs=1M count=40 conv=fsync`, 180);
  t.match(await writer.run('cat /proc/drbd'), 'cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate');
  await copy.run('rm -f /var/ballast /var/rest');
});

await step(
  'a card that stalls is left behind, and then gets only the changes',
  async (t, { writer, copy }) => {
    const before = starts();
    await copy.run('fsfreeze --freeze /var');
    await pause(2_000);
    await writers.untilWriting();
    await copy.run('fsfreeze --unfreeze /var');
    const line = await untilText(() => writer.run('dmesg | grep "will sync"'), /will sync \d+ KB/);
    t.ok(Number(/(\d+) KB/.exec(line)?.[1]) < 8_000, line);
    t.equal(starts(), before);
  },
);

await step('a shutdown without an agent keeps writes without a sync', async (t, { writer }) => {
  await writer.run('kill -STOP $(cat /run/agent.pid)');
  await writer.run(`echo cached >${mounted}/unsynced\n${stopReplicas}`);
  t.notMatch(await writer.run('cat /proc/drbd; ls /var/lib/trivet/pods/replicated'), /ds:|\.failed/);
  t.notMatch(await writer.run('ls /sys/block/loop1*'), /^loop$/m, 'no file of the copy is in use');
  await writer.cutPower();
  writer.powerOn();
  await writers.untilWriting();
  await lab.untilAnswering();
  const record = (await writers.untilComplete())[0]!;
  const next = lab.machines.find(({ name }) => name === record.writer)!;
  t.equal(await next.run(`cat ${mounted}/unsynced`), 'cached');
});

await step('a shutdown without an agent releases a frozen device', async (t, { writer, copy }) => {
  await writer.run('kill -STOP $(cat /run/agent.pid)');
  await copy.cutPower();
  await untilText(() => writer.run('cat /proc/drbd'), /ds:\S+ . s/);
  t.match(await writer.run(stopReplicas), /Writes without a sync may be lost/);
  await writer.run("umount $(awk '/^.dev.drbd/ { print $2 }' /proc/mounts)");
  t.match(await writer.run('cat /proc/drbd'), /StandAlone .*Diskless\S+ +r/);
  t.notMatch(await writer.run('ls /sys/block/loop1*'), /^loop$/m, 'no file of the copy is in use');
  await writer.cutPower();
  for (const machine of [writer, copy]) machine.powerOn();
});

await step('a shutdown without an agent records a failed disk', async (t, { writer, minor }) => {
  await writer.run('kill -STOP $(cat /run/agent.pid)');
  await writer.run(`${drbdsetup} detach ${minor} --force`);
  await writer.run(stopReplicas);
  t.match(await writer.run('ls /var/lib/trivet/pods/replicated'), /^pvc-[\da-f-]+\.failed$/m);
  await writer.cutPower();
  writer.powerOn();
});

await step('no write succeeds that only a failed disk has', async (t, { writer, copy, minor }) => {
  const write = `dd if=/dev/urandom of=${mounted}/direct bs=4k count=1 oflag=direct conv=notrunc`;
  await writer.run(`${write}; sync; ${write}; kill -STOP $(cat /run/agent.pid)`);
  await copy.cutPower();
  // The write reaches the local disk, and waits for the other copy.
  await writer.run(`(${write} && touch /run/acknowledged) </dev/null >/dev/null 2>&1 &
    sleep 1; ${drbdsetup} detach ${minor} --force`);
  await untilText(() => writer.run('cat /proc/drbd'), /cs:WFConnection/);
  t.notMatch(await writer.run('sleep 2; ls /run'), /acknowledged/);
  await writer.run('kill -CONT $(cat /run/agent.pid)');
  copy.powerOn();
});

await step('the pod starts again when the disk of the writer fails', async (t, { writer, minor }) => {
  const before = starts();
  // The pod's own program also ends by an I/O error. This process ends only if the agent kills the whole pod.
  const uid = (await lab.kubectl(['get', 'pod', pod, '--output=jsonpath={.metadata.uid}'])).trim();
  const idler = await writer.run(`group=$(find /sys/fs/cgroup/kubepods -name pod${uid})/idler; mkdir $group
    sleep 9999 </dev/null >/dev/null 2>&1 & echo $! >$group/cgroup.procs && echo $!`);
  const commandOfIdler = () => writer.run(`cat /proc/${idler}/cmdline 2>/dev/null; true`);
  t.match(await untilText(commandOfIdler, /9999/), 'sleep');
  await writer.run(`${drbdsetup} detach ${minor} --force`);
  await untilText(async () => String(starts() > before), /true/);
  t.equal(await commandOfIdler(), '', 'the agent has killed the pod');
  await t.resolves(writers.untilWriting());
});

await step('a file system with errors is repaired', async (t, { writer, minor }) => {
  const before = starts();
  // An inode without a name is more than `e2fsck -p` may repair. A cleared directory leaves one.
  const inode = await writer.run(`cd ${mounted}; mkdir torn; echo kept >torn/file; sync; stat -c %i torn`);
  await writer.run(`fsfreeze --freeze ${mounted}/..; fsfreeze --unfreeze ${mounted}/..`);
  const device = `/dev/drbd${minor}`;
  const table = Number(await writer.run(`od -An -tu4 -j4104 -N4 ${device}`));
  await writer.run(
    `dd if=/dev/zero of=${device} bs=256 seek=${table * 16 + Number(inode) - 1} count=1 conv=fsync`,
  );
  await writer.run(`echo test >/sys/fs/ext4/drbd${minor}/trigger_fs_error`);
  await untilText(async () => String(starts() > before), /true/);
  await writers.untilWriting();
  t.equal(await writer.run(`cat ${mounted}/../lost+found/*`), 'kept');
});

await step('a deleted volume comes back from the trash', async (t) => {
  await lab.kubectl(['scale', 'statefulset/writer', '--replicas=0']);
  await lab.kubectl(['delete', `pvc/${claim}`]);
  const [, id = ''] = /^(\w{10}) .*Deleted/m.exec(await untilText(volumes, /Deleted.*Deleted/s)) ?? [];
  await lab.trivet(['volumes', 'bring-back', id]);
  await lab.kubectl(['scale', 'statefulset/writer', '--replicas=1']);
  await t.resolves(writers.untilWriting());
});

await step(
  'a lost copy is made again, and its old files go when it returns',
  async (t, { writer, copy, third }) => {
    await lab.trivet(['enable', 'storage', '--set', 'replaceAfterSeconds=30', '--timeout', '120']);
    await copy.cutPower();
    await untilText(() => lab.trivet(['status']), /data-writer-0 has only one usable copy/);
    t.match(await untilText(volumes, /Healthy/), third.name);
    const sum = await writer.run(`md5sum <${mounted}/large`);
    copy.powerOn();
    await untilText(() => countCopies(copy), /^0$/);
    await lab.trivet(['enable', 'storage', '--set', 'replaceAfterSeconds=600', '--timeout', '120']);
    await lab.kubectl(['drain', writer.name]);
    await writers.untilMoved(pod, writer.name);
    await lab.kubectl(['uncordon', writer.name]);
    t.equal(await third.run(`md5sum <${mounted}/large`), sum, 'a drain moves the pod to the new copy');
  },
);

await step(
  'after recover, the volume waits until both copies were compared',
  async (t, { writer, copy, third }) => {
    await copy.cutPower();
    await writers.untilWriting();
    await Promise.all([writer.cutPower(), third.cutPower()]);
    const acknowledged = countAcknowledged(writers.historyOf(pod));
    // The datastore of this machine still calls its copy current.
    copy.powerOn();
    await untilText(() => lab.trivet(['recover', '--confirm', 'lab']).then(() => 'done'), /^done$/);
    // The recovered cluster has a new CA.
    rmSync(`${lab.paths.keys}/known-clusters/lab.json`);
    t.match(await untilText(volumes, /trivet volumes accept/), 'must be compared');
    await pause(40_000);
    t.equal(countAcknowledged(writers.historyOf(pod)), acknowledged);
    writer.powerOn();
    await writers.untilWriting();
    third.powerOn();
    await lab.untilReady();
  },
);

await step('the volume outlasts the addon, and ends with its PVC', async (t, { copy }) => {
  await lab.trivet(['disable', 'storage']);
  await copy.cutPower();
  await t.resolves(writers.untilWriting());
  await lab.kubectl(['delete', 'statefulset/writer', `pvc/${claim}`]);
  copy.powerOn();
  for (const machine of lab.machines) await untilText(() => countCopies(machine), /^0$/);
});
