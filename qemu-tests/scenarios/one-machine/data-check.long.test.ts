/** Tests that other services cannot disturb the check of the data partition, which mounts it for a moment. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { aloneRecipe, formingLimitSeconds, stageDirectory, stageLab } from '../testing/stage.ts';

/** Keeps the check's mount busy if it can see it. systemd does this briefly when it sets up a sandbox. */
const holderScript = `#!/usr/bin/busybox sh
until [ -d /var/lost+found ]; do
	if cd /mnt/lost+found 2>/dev/null; then
		echo "holder: the mount was visible"
		exec /usr/bin/busybox sleep 60
	fi
done
echo "holder: the mount was hidden"
`;

const holderUnit = `[Unit]
DefaultDependencies=no
After=systemd-repart.service
Before=trivet-data-check.service

[Service]
Type=exec
ExecStart=/usr/lib/trivet/holder
StandardOutput=journal+console
`;

const recipe = {
  extends: path.resolve(aloneRecipe),
  name: 'held-mount',
  enable: ['holder.service'],
  files: [
    { path: '/usr/lib/systemd/system/holder.service', content: holderUnit },
    { path: '/usr/lib/trivet/holder', content: holderScript, mode: '0755' },
  ],
};

t.setTimeout(3_000_000);

t.test('a service that holds every mount it sees does not keep the machine from starting', async (t) => {
  const directory = stageDirectory(t);
  const recipeFile = path.join(directory, 'held-mount.yaml');
  writeFileSync(recipeFile, JSON.stringify(recipe));
  const image = openImage(
    await buildRecipe(recipeFile, { outputDirectory: path.join(directory, 'out'), quiet: true }),
  );
  const machine = await stageLab(t, image, { direct: true }).addMachine({});
  await machine.powerOn();
  const printed = (text: string): string | null =>
    machine.console.lines.find((line) => line.includes(text)) ?? null;
  const limit = { what: 'the holder reports', limitSeconds: formingLimitSeconds };
  t.match(await waitUntil(limit, async () => printed('holder: ')), /was hidden/);
  await waitForCluster([machine], formingLimitSeconds);
  t.equal(printed('trivet data check'), null, 'nothing is repaired');
});
