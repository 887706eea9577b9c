/** The addon `backup` on one machine: endless commands, vanishing files, a full disk, and version 0.5.0. */

import { execFileSync } from 'node:child_process';
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import { agentDirectory } from '../../../image/local/up/cluster-plan.ts';
import { backupSite } from '../../../image/local/up/testing/backup-site.ts';
import { busyboxImage, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from '../integration/testing/released.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

t.test('backups go on', { ...withNodes, timeout }, async (t) => {
  const { nodes, kubectl, trivet, inPod, step, checkRestored, paths } = await backupSite(t, 1);
  const node = nodes[0]!;
  const annotate = (...pairs: string[]) => kubectl(['annotate', '--overwrite', 'pod/db-0', ...pairs]);
  const run = async (): Promise<string> => JSON.parse(await trivet('backups run --json')).id;
  await runScript(node.host, 'mkdir /var/usb');
  await trivet('enable backup --set repository=node-1:/var/usb --set keepLast=9');

  await step('this version and 0.5.0 restore each other’s files and repositories', async (t) => {
    const directory = path.join(paths.system, agentDirectory);
    const released = unpackReleasedProgram(t, 'a579bec', directory);
    if (released === null) return;
    const [entry, spare, held] = ['trivet.cjs', 'spare', 'held'].map((name) =>
      path.join(directory, name),
    ) as [string, string, string];
    // A static executable cannot load the library that local nodes name in NODE_OPTIONS.
    writeFileSync(
      spare,
      `const file = __dirname + '/${path.basename(released)}'; process.execve(file, [file, ...process.argv.slice(2)], { ...process.env, NODE_OPTIONS: '' });`,
    );
    for (const version of ['0.5.0', 'this version']) {
      const id = await run();
      // As docs/upgrading.md says, 0.5.0 reads only a file that is not encrypted.
      await trivet(`backup file --force --strict${version === '0.5.0' ? ' --unencrypted' : ''}`);
      await node.killProgram('agent');
      for (const [from, to] of [
        [entry, held],
        [spare, entry],
        [held, spare],
      ] as const)
        renameSync(from, to);
      node.startProgram('agent');
      await until(`${version} reads the repository`, () => trivet('backups check'), 120);
      for (const source of ['file', version === '0.5.0' ? `--backup ${id}` : '--from /var/usb']) {
        await inPod('echo wrong >/a/large');
        const said = await trivet(`restore ${source} --claim default/a-db-0 --confirm test`);
        t.match(said, /is restored from/);
        await checkRestored(t, 'a');
      }
    }
  });

  await step('an encrypted file restores a PVC', async (t) => {
    writeFileSync(path.join(paths.logs, 'words'), 'sesame\n');
    await trivet('backup sealed --passphrase-file words');
    await t.rejects(trivet('restore sealed --check'), /it is encrypted/);
    t.match(
      await trivet('restore sealed --passphrase-file words --claim default/b-db-0 --as copy'),
      /is restored/,
    );
    t.match(await trivet('backup next --strict'), /volume: +default\/copy/);
    await kubectl(['delete', 'pvc', 'copy']);
  });

  await step('a command that never ends holds up neither the datastore nor the run', async (t) => {
    await annotate('trivet/backup-before=sleep 9999', 'trivet/backup-timeout=6h');
    await trivet('enable backup --set hookSeconds=15');
    const failing = t.rejects(trivet('backups run'), /have used up their time/);
    await until('the datastore is stored', async () => /had not ended/.test(await trivet('backups show')));
    await failing;
    await trivet('enable backup --set hookSeconds=0').catch(String);
    t.match(await trivet('backups run'), /a-db-0, .*frozen.*did not run/s);
    await annotate('trivet/backup-before-', 'post.hook.backup.velero.io/command-');
  });

  await step('a live backup tolerates files that vanish', async (t) => {
    await annotate('trivet/backup-mode=live');
    const churn = inPod('until [ -e /stop ]; do mkdir -p $(seq 300 | sed s,^,/b/t/,); rm -r /b/t; done');
    for (let round = 0; round < 4; round += 1)
      t.match(await trivet('backup live --force'), /complete and verified/);
    await inPod('touch /stop');
    await churn;
  });

  await step('the attributes of a privileged pod come back', async (t) => {
    const programs = await debianPrograms('attr');
    const attr = async (name: string, claim: string, ...words: string[]) => {
      const volume = await kubectl(['get', 'pvc', claim, '-o', 'jsonpath={.spec.volumeName}']);
      const [program = '', ...before] = programs(`usr/bin/${name}`);
      const cwd = `${node.disk}/lib/trivet/pods/claims/${volume}`;
      return String(execFileSync(program, [...before, '-n', 'trusted.word', ...words, 'rows'], { cwd }));
    };
    await attr('setfattr', 'b-db-0', '-v', 'sesame');
    const volumes = [{ name: 'b', persistentVolumeClaim: { claimName: 'b-db-0' } }];
    const overrides = JSON.stringify({ spec: { volumes, schedulerName: 'none' } });
    await kubectl(['run', 'root', `--image=${busyboxImage}`, '--privileged', `--overrides=${overrides}`]);
    await trivet('backup trusted');
    await trivet('restore trusted --claim default/b-db-0 --as trusted');
    t.equal(await attr('getfattr', 'trusted', '--only-values'), 'sesame');
    await kubectl(['delete', 'pod/root', 'pvc/trusted']);
  });

  await step('a full disk recovers when fewer backups are kept', async (t) => {
    const change = (first: number, stride: number) =>
      inPod(`for n in $(seq ${first} ${stride} 200); do head -c 100000 /dev/urandom >/a/$n; done`);
    await inPod('rm /a/large');
    await change(1, 1);
    await runScript(node.host, 'mkdir /mnt/usb && mount -t tmpfs -o size=30m tmpfs /mnt/usb');
    await trivet('enable backup --set repository=node-1:/mnt/usb');
    await run();
    await change(1, 3);
    await run();
    await change(2, 4);
    await t.rejects(trivet('backups run'), /is full/);
    for (const { id } of JSON.parse(await trivet('backups --json')).backups.slice(2))
      await trivet(`backups delete ${id}`);
    await trivet('enable backup --set keepLast=1').catch(String);
    await t.resolves(run());
    t.notMatch(await trivet('backups status'), /warning/);
  });
});
