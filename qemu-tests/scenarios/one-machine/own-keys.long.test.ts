/**
 * A machine with Trivet 0.5.0 and the development keys moves to its owner's keys, and then takes an encrypted
 * update. One machine does that from its update source, and another from the operator's computer.
 */
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { fingerprintOfDirectory } from '../../../image/builder/signing/find-keys.ts';
import { createKeyDirectory } from '../../../image/builder/signing/key-directory.ts';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { findForward, getKey, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../../runtime/admin/protocol.ts';
import { personalDirectory } from '../../../runtime/cluster/operator/key-directories.ts';
import { buildRecipe, trivet } from '../../trivet-command.ts';
import { buildRelease, needsHistory } from '../testing/released-image.ts';
import { formingLimitSeconds, stageDirectory, stageLab } from '../testing/stage.ts';
import { openUpdateSource } from '../testing/update-source.ts';

const recipe = 'qemu-tests/scenarios/testing/updating-alone.yaml';
const timeout = 10_800_000;
t.setTimeout(timeout);

t.test('machines of 0.5.0 leave the development keys', { ...needsHistory, timeout }, async (t) => {
  const directory = stageDirectory(t);
  const old = await buildRelease(releasedCommits['0.5.0'], recipe);
  // Commands must find the operator key of the machine, which changes with the update.
  cpSync(personalDirectory(), path.join(directory, 'trivet'), { recursive: true });
  process.env.XDG_CONFIG_HOME = directory;
  const keys = path.join(directory, 'trivet/keys/own-keys');
  await createKeyDirectory(keys, new Date());
  const keyFingerprint = await fingerprintOfDirectory(keys);
  const writeRecipe = (version: string): string => {
    const file = path.join(directory, `${version}.yaml`);
    // The recipe's 60 s are too short for a good version on a slow host.
    writeFileSync(
      file,
      `extends: ${path.resolve(recipe)}\nversion: "${version}"\nupdate: { healthSeconds: 600 }\n`,
    );
    return file;
  };
  const build = (version: string, ...keyWords: string[]) =>
    buildRecipe(writeRecipe(version), {
      outputDirectory: path.join(directory, version),
      quiet: true,
      keyWords,
    });
  const handover = await build('2', '--keys', keys, '--plain', '--from-development');
  const plain = await build('2.1', '--keys', keys, '--plain');
  const encrypted = await build('3', '--keys', keys);
  const updateOf = (image: string): string => image.replace(/\.raw$/, '.update');

  const boot = async (t: Test, webPort?: number) => {
    const lab = stageLab(t, old, {});
    const gateway = await lab.addGateway(1, webPort);
    const [machine] = (await lab.startMachines(1)) as [Machine];
    await waitForCluster([machine], formingLimitSeconds);
    await putKey(machine, 'written', 'by 0.5.0');
    const patiently = (what: string) => ({
      what,
      limitSeconds: 3_600,
      pauseMilliseconds: 3_000,
      report: () => lab.report(),
    });
    const expectOwnKeys = async (version: string): Promise<void> => {
      const system = await waitUntil(patiently(`version ${version} is good`), async () => {
        const now = (await machine.request('update.status')) as SystemStatus;
        return now.version === version && now.state === 'good' ? now : null;
      });
      t.has(system, { keys: 'operator', keyFingerprint });
      t.equal(await getKey(machine, 'written'), 'by 0.5.0');
    };
    return { machine, gateway, patiently, expectOwnKeys };
  };

  t.jobs = 2;
  t.test('from an update source, also if the machine is late', { timeout }, async (t) => {
    const source = await openUpdateSource(t, directory);
    await source.publish(old.file);
    await source.publish(plain, ['--keys', keys, '--from-development']);
    (await source.publish(encrypted, ['--keys', keys])).release();
    const { machine, patiently, expectOwnKeys } = await boot(t, source.port);
    for (const version of ['2.1', '3']) {
      await waitUntil(patiently('the update is requested'), () =>
        machine.request('update.rollout', { action: 'now' }),
      );
      await expectOwnKeys(version);
    }
    const files = [...source.downloadedBytes.keys()].filter((file) => file.startsWith('/files/'));
    t.strictSame(
      files.map((file) => path.extname(file)),
      ['.update', '.patch'],
    );
    t.match(
      await trivet(['inspect', path.join(directory, 'source', files[1]!)]),
      `encrypted for the keys ${keyFingerprint}`,
    );
  });

  t.test('from the operator’s computer', { timeout }, async (t) => {
    const { machine, gateway, expectOwnKeys } = await boot(t);
    const server = `127.0.0.1:${(await findForward(gateway, machine)).peerPort}`;
    const install = (image: string) => trivet(['update', 'install', updateOf(image), '--server', server]);
    await t.rejects(install(encrypted), { message: /no update key yet\. Build it with --plain/ });
    await install(handover);
    await expectOwnKeys('2');
    await t.rejects(install(handover), { message: /not signed with the key that this machine accepts/ });
    await install(encrypted);
    await expectOwnKeys('3');
  });
});
