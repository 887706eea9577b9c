/** `trivet prepare-installer`: copies an installer, and adds the configuration of machines. */

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Input } from '../../runtime/cli/words/command.ts';
import { isInstaller, type ListedMachine, machinesFile } from '../../runtime/machine/installer/medium.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { temporaryDirectory } from '../base/cache/temporary.ts';
import { copyIso } from '../builder/installer/iso.ts';
import { installerNeeds } from '../builder/installer/needs.ts';
import { readLock } from '../builder/packages/lock.ts';
import { toolsFor } from '../builder/tools/provide-tools.ts';
import { listMachines } from '../fleet/factory/list-machines.ts';
import { readBootFiles } from '../media/flash/boot-files.ts';
import { checkImage } from '../media/flash/check-image.ts';
import { openImage } from '../media/flash/image-source.ts';

export async function prepareInstallerCommand(input: Input): Promise<void> {
  const [iso = ''] = input.args;
  const [batches, out] = [input.texts('batch'), input.text('out')];
  const isBatch = batches.length > 0;
  if (out === undefined) throw new BuildError('usage', 'Name the new installer: --out FILE.');
  if (!isBatch && (input.text('config') ?? input.text('machine')) === undefined)
    throw new BuildError(
      'usage',
      'Give either --batch DIR, or at least one of --config FILE and --machine FILE.',
    );
  if (existsSync(out) || !existsSync(path.dirname(out)))
    throw new BuildError('directory', `--out ${out}: name a new file in a folder that exists.`);
  await checkInstaller(iso);
  // The recipe and the lock file have the name of the raw image.
  const image = iso.replace(/\.iso$/, '.raw');
  const machines = isBatch ? await listMachines(batches) : [await readForAll(input, image)];
  const cache = openCache();
  await using work = await temporaryDirectory(cache, 'flashing');
  const list = path.join(work.directory, machinesFile);
  await writeFile(list, JSON.stringify(machines), { mode: 0o600 });
  const lockFile = `${iso.replace(/\.iso$/, '')}.lock.json`;
  const tools = await toolsFor(
    cache,
    existsSync(lockFile) ? await readLock(lockFile) : null,
    installerNeeds.tools,
  );
  await copyIso({ tools, source: iso, list, output: out });
  const which = isBatch
    ? `only the listed machines (${machines.length})`
    : 'any machine with this configuration';
  process.stdout.write(
    `${out} installs ${which}. Write it to a stick with "trivet flash".\nKeep the file and the stick secret: anybody can read the configurations on them.\n`,
  );
}

/** @throws BuildError */
export async function checkInstaller(iso: string): Promise<void> {
  const source = await openImage(iso);
  if (source.file === null || !isInstaller(iso))
    throw new BuildError(
      'not-an-image',
      `${iso} is not an installer. Add "installer: {}" to the recipe, and name the .iso of its build.`,
    );
  await checkImage(source, iso, new AbortController().signal, () => {});
}

async function readForAll(input: Input, image: string): Promise<ListedMachine> {
  const [config, machine] = [input.text('config'), input.text('machine')];
  const { files, warnings } = await readBootFiles({ config, machine, values: {}, cluster: null }, image);
  for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
  return { serial: null, files: Object.fromEntries(files.map(({ name, text }) => [name, text])) };
}
