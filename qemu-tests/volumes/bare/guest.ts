/**
 * Runs in a bare machine, and does the agent's work for one volume with the agent's own code.
 *
 *   guest.mjs MEBIBYTES OWN_ADDRESS PEER_ADDRESS STEP…
 */
import { execSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { askHelper } from '../../../runtime/base/helper.ts';
import { Drbd } from '../../../runtime/components/storage/node/drbd.ts';
import { VolumeMount } from '../../../runtime/components/storage/node/volume-mount.ts';

const [mebibytes, own, peer, ...chosen] = process.argv.slice(2);
const directories = { pods: '/var/lib/trivet/pods', kubelet: '/var/lib/kubelet' };
const folder = `${directories.pods}/replicas/bare`;
const drbd = new Drbd(0, '/run', askHelper);

async function create(seed: string | null): Promise<void> {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const name of ['data', 'metadata']) writeFileSync(`${folder}/${name}`, '');
  await drbd.create(folder, Number(mebibytes) * 2 ** 20, seed);
  execSync('sync');
}

const steps: Readonly<Record<string, () => Promise<void>>> = {
  create: () => create('bare'),
  replace: () => create(null),
  attach: () => drbd.attach(folder),
  connect: () => drbd.connect([`${own}:23100`, `${peer}:23100`, 'bare']),
  mount: async () => {
    await drbd.promote(true);
    await new VolumeMount(directories, 'bare', askHelper).mount(0, {
      formatIfBlank: true,
      ifDataMissing: 'create',
    });
  },
};
for (const step of chosen) await steps[step]!();
