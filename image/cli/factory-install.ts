/** `trivet factory install`: installs and tests the machines of a batch over the network. */
import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { writeFileDurably } from '../../runtime/base/files/durable.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { temporaryDirectory } from '../base/cache/temporary.ts';
import { installerNeeds } from '../builder/installer/needs.ts';
import { toolsFor } from '../builder/tools/provide-tools.ts';
import { unpackInstaller } from '../fleet/factory/line/boot-files.ts';
import { Line } from '../fleet/factory/line/line.ts';
import { bootPackages, offerBoot } from '../fleet/factory/line/offer-boot.ts';
import { type LineAddress, serveLine } from '../fleet/factory/line/serve-line.ts';
import { recordOf, tableOf } from '../fleet/factory/line/show-line.ts';
import { listMachines } from '../fleet/factory/list-machines.ts';
import { LiveView } from '../local/qemu/lab/live-view.ts';
import { checkInstaller } from './prepare-installer.ts';

/** An installed machine remembers this port until it has passed its test. */
const port = 7069;
const recordName = 'installations.csv';
const redrawMilliseconds = 250;

export async function installBatch(directory: string, input: Input): Promise<void> {
  const [iso, card] = [input.text('installer'), input.text('interface')];
  if (iso === undefined || card === undefined)
    throw new BuildError('usage', 'trivet factory install needs --installer ISO and --interface NAME.');
  const at = addressOf(card);
  if (process.geteuid?.() !== 0)
    throw new BuildError('factory', 'The ports for DHCP and TFTP need root, on Linux: run this with sudo.');
  const machines = await listMachines([directory]);
  await checkInstaller(iso);
  const cache = openCache();
  const tools = await toolsFor(cache, null, [...installerNeeds.tools, ...bootPackages]);
  await using work = await temporaryDirectory(cache, 'flashing');
  const files = await unpackInstaller(tools, iso, work.directory);
  const view = new LiveView(process.stdout);
  const ended = Promise.withResolvers<void>();
  const isFinished = (): boolean => line.rows().every(({ progress }) => progress?.step === 'passed');
  let redraw: NodeJS.Timeout | undefined;
  const show = (): void => {
    clearTimeout(redraw);
    redraw = undefined;
    view.showLines(tableOf(line.rows(), line.strangers, (process.stdout.rows ?? Infinity) - 4));
    if (isFinished()) ended.resolve();
  };
  const line = new Line({
    directory,
    machines,
    image: files,
    withoutDevices: input.texts('withoutDevice'),
    onChange: () => (redraw ??= setTimeout(show, redrawMilliseconds)),
  });
  const server = await serveLine({ ...at, line, files, onError: (text) => view.say(`error: ${text}`) });
  const record = path.join(directory, recordName);
  try {
    using offer = await offerBoot(tools, card, at);
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.once(signal, () => ended.resolve());
    view.say(
      `Serving ${files.version} on ${card} (${at.address}). Start the machines from the network. Ctrl-C stops.`,
    );
    show();
    await Promise.race([ended.promise, offer.failed]);
  } finally {
    server.close().closeAllConnections();
    show();
    writeFileDurably(record, recordOf(line.rows()), 0o644);
  }
  view.say(`The record is in ${record}.`);
  if (!isFinished())
    throw new BuildError('factory', 'Not all machines have passed. The same command continues the batch.');
}

function addressOf(card: string): LineAddress {
  const all = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ family, internal }) => family === 'IPv4' && !internal)
      .map((one) => ({ name, ...one })),
  );
  const found = all.find(({ name }) => name === card);
  if (found?.cidr) return { address: found.address, prefix: Number(found.cidr.split('/')[1]), port };
  const problem = existsSync(`/sys/class/net/${card}`) ? 'has no link or no IPv4 address' : 'does not exist';
  const usable = all.map(({ name, address }) => `${name} (${address})`).join(', ') || 'none';
  throw new BuildError('usage', `--interface ${card}: this card ${problem}. Usable cards: ${usable}.`);
}
