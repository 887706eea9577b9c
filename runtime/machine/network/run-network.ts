/**
 * Implements `trivet config network`, which `trivet-network.service` runs when the agent has written a
 * request or `check-contact` has found work. It ends when the work is done.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { readBootId } from '../../base/boot-id.ts';
import { realClock } from '../../base/clock.ts';
import { readRunFile } from '../../base/files/checked-json.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { setUpMarks } from '../../config/machine/network-files.ts';
import { replaceFile } from '../../config/machine/set-up-machine.ts';
import { runProgram } from '../uplink/run-program.ts';
import { MachineLinks } from './machine-links.ts';
import { NetworkChanges, type NetworkContext } from './network-changes.ts';
import { networkPaths, requestSchema } from './network-state.ts';
import { offerPage } from './offer-page.ts';
import { describePage, type OpenPage, openPageFile, runDirectory } from './open-page.ts';
import { catchNames } from './page/catch-names.ts';
import { SetUpPage } from './page/set-up-page.ts';
import { pagePort } from './page-files.ts';
import { settingsIn } from './plan-change.ts';
import { readTextInForce } from './save-settings.ts';

/** `check-contact` creates the first file, and removes both when the machine has contact. */
const marks = { alone: `${runDirectory}/alone`, offered: `${runDirectory}/offered` };

export async function runNetwork(): Promise<void> {
  const text = readTextInForce();
  const { setUp, network } = settingsIn(text);
  const links = new MachineLinks(setUp?.password ?? '');
  const context: NetworkContext = {
    links,
    paths: networkPaths,
    clock: realClock,
    bootId: readBootId(),
    log: (line) => process.stdout.write(`${line}\n`),
    save: async () => void (await runProgram('systemctl', ['start', '--no-block', 'trivet-network-save'])),
  };
  const changes = new NetworkChanges(context, text);
  const followRequest = async (): Promise<void> => {
    const request = readRunFile(networkPaths.request, requestSchema);
    if (request !== null) await changes.request(request);
    // The agent writes no new request while the file exists.
    rmSync(networkPaths.request, { force: true });
  };
  rmSync(openPageFile, { force: true });
  await links.use(network);
  if (existsSync(networkPaths.unsaved)) await context.save();
  await followRequest();
  if (!existsSync(marks.alone) || (await links.observe()).has('contact') || (await changes.retry())) return;
  if (setUp === undefined || existsSync(setUpMarks.off) || existsSync(marks.offered)) return;
  writeFileSync(marks.offered, '');
  const ssid = setUp.ssid ?? `setup-${hostname().slice(-26)}`;
  const page = new SetUpPage({ ...context, changes, name: hostname(), ssid, password: setUp.password });
  {
    await using _page = await page.listen(pagePort, '0.0.0.0');
    await using _names = await catchNames(pagePort, '0.0.0.0');
    await offerPage({ ...context, changes, page, ssid, announce, followRequest });
  }
  await links.use(changes.settings.network);
  for (const file of [openPageFile, marks.alone]) rmSync(file, { force: true });
  context.log('The set-up page is closed.');
}

function announce(open: OpenPage): void {
  if (readTextIfPresent(openPageFile) === JSON.stringify(open)) return;
  replaceFile(openPageFile, JSON.stringify(open), 0o644);
  process.stdout.write(`${describePage(open)}\n`);
}
