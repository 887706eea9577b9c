/** Runs `trivet fleet replace`. */

import { openCopies } from '../../runtime/cli/backup/open-repository.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { BuildError } from '../base/build-error.ts';
import { defaultKeyFile, provideBatchKey } from '../fleet/factory/key-file.ts';
import { findSite } from '../fleet/sites/change-fleet.ts';
import { changeKeys } from '../fleet/sites/keys/change-keys.ts';
import { type Replacement, replaceSite } from '../fleet/sites/keys/replace-site.ts';
import { readSites } from '../fleet/sites/read-sites.ts';
import { planReplacement } from '../fleet/sites/replacement-devices.ts';
import { writeSiteDevices } from '../fleet/sites/site-batches.ts';
import { printableLines } from '../fleet/status/printable.ts';
import { readList, readShared, wholeNumber } from './factory.ts';
import { readCredentials } from './fleet-keys.ts';
import { fleetDirectoryOf, warn } from './fleet-operation.ts';
import { explainFailure } from './sites.ts';

export async function replaceCommand(input: Input, [name = '']: readonly string[]): Promise<void> {
  const recipe = input.text('recipe');
  const shared = recipe === undefined ? { cluster: {} } : await readShared(recipe, input);
  const count = wholeNumber('--count', input.text('count'));
  const table = await readList(input.text('sites'), 'The table of sites');
  const row = table && readSites(table.text, table.file).sites.find((one) => one.name === name);
  if (row === undefined)
    throw new BuildError('usage', `${table?.file} has no row for the site ${name}: add one.`);
  const writeDevices: Replacement['writeDevices'] = async (directory, siteKey, predecessor) => {
    const devices = planReplacement(predecessor, row, count);
    const key = await provideBatchKey(input.text('key') ?? defaultKeyFile);
    const run = { now: new Date(), signal: new AbortController().signal };
    await writeSiteDevices({ ...run, ...shared, directory, key, devices }, siteKey);
  };
  const change = replaceSite({
    data: input.flag('empty') ? 'empty' : input.flag('hold') ? 'hold' : 'carry',
    cutsOff: input.flag('cutOff'),
    credentials: await readCredentials(input, `replacement-${name}-${Date.now()}`),
    openCopies: (copies) => openCopies(copies, input),
    writeDevices,
  });
  const options = {
    directory: fleetDirectoryOf(input),
    force: input.flag('force'),
    needsReports: true,
    warn,
  };
  const lines = await changeKeys({ ...options, select: (fleet) => [findSite(fleet, name)] }, change).catch(
    explainFailure,
  );
  process.stdout.write(printableLines(lines));
}
