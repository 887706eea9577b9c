/** `trivet disks`, which systemd and the installer run with access to the machine's devices. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { thisHost } from '../machine/disks/disk-host.ts';
import { eraseDisks } from '../machine/disks/erase-disks.ts';
import { setUpDisks } from '../machine/disks/set-up-disks.ts';
import { lineTestName, reportVariable } from '../machine/installer/factory-protocol.ts';
import { installerHost } from '../machine/installer/installer-host.ts';
import { withReports } from '../machine/installer/report-to-factory.ts';
import { runInstaller } from '../machine/installer/run-installer.ts';
import { devicePaths, readDevice } from '../machine/updates/device.ts';
import { retireOldSlot } from '../machine/updates/quota-support.ts';
import { usageError } from './words/command-error.ts';

export function disksCommand(operation: string | undefined): Promise<void> {
  const { request, beforeReset } = thisHost.paths;
  if (operation === 'mount' && existsSync(request)) return setUpDisks(thisHost);
  if (operation === 'reset' && existsSync(beforeReset)) return eraseDisks(thisHost);
  if (operation === 'retire-slot' && existsSync(devicePaths.imageFacts)) return retireOldSlot(readDevice());
  if (operation === 'install' && existsSync(installerHost.paths.manifest)) return install();
  if (operation === 'test' && existsSync(path.join(devicePaths.bootPartition, lineTestName))) return test();
  throw usageError(
    'Only the units of an image run "trivet disks". To add a disk, use the setting node.disks.',
  );
}

/** Tells `image/builder/installer/init` that the reason is on the screen already. */
const explainedExitCode = 3;

async function install(): Promise<void> {
  const url = process.env[reportVariable];
  const restarts = await (url ? withReports(installerHost, url, runInstaller) : runInstaller(installerHost));
  if (!restarts) process.exitCode = explainedExitCode;
}

async function test(): Promise<void> {
  const { testForFactory } = await import('./line-test.ts');
  if (!(await testForFactory())) process.exitCode = explainedExitCode;
}
