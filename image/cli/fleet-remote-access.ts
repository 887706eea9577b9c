/** `trivet fleet connect` and `trivet fleet relay-keys`. */
import { connectSite, keysOf, readVia } from '../../runtime/cli/remote-access/connect-site.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { KnownClusters } from '../../runtime/cluster/operator/known-clusters.ts';
import type { Report } from '../../runtime/components/fleet/format/report.ts';
import { subject } from '../../runtime/components/remote-access/explain-failure.ts';
import { listenerNameOfSite } from '../../runtime/components/remote-access/listeners.ts';
import { formatSiteKeys } from '../../runtime/components/remote-access/relay-config.ts';
import { BuildError } from '../base/build-error.ts';
import { readReports } from '../fleet/reports/read-reports.ts';
import { findSite } from '../fleet/sites/change-fleet.ts';
import { readFleet } from '../fleet/sites/fleet-directory.ts';
import { openAccess } from '../fleet/sites/order-files.ts';
import { awaitAnswer } from '../fleet/sites/requests/await-answer.ts';
import { SiteFiles } from '../fleet/sites/requests/site-files.ts';
import { printable, printableLines } from '../fleet/status/printable.ts';
import { fleetDirectoryOf } from './fleet-operation.ts';
import { readOpenRequest } from './request-words.ts';
import { explainExpected } from './requests.ts';

export async function connectCommand(input: Input, [name = '', ...command]: readonly string[]) {
  readVia(input);
  const request = readOpenRequest(input, input.text('minutes'), '--minutes');
  const directory = fleetDirectoryOf(input);
  const fleet = await readFleet(directory);
  const files = new SiteFiles(await openAccess(directory, fleet), findSite(fleet, name));
  const { remoteAccess, clusterId } = await files.report().catch(explainExpected);
  if (remoteAccess === undefined)
    throw new BuildError(
      'publish',
      `${name} reports no key for a relay. Enable the addon remote-access in its settings.yaml (docs/remote-access.md).`,
    );
  const isAsked = input.text('minutes') !== undefined;
  if (isAsked && remoteAccess.isAlwaysOpen)
    throw new BuildError('usage', `${name} has the setting open=always: leave out --minutes.`);
  const open = async (answers: boolean): Promise<void> => {
    if (remoteAccess.isAlwaysOpen || (answers && !isAsked)) return;
    request.note((await awaitAnswer(files, request).catch(explainExpected)).text);
  };
  const known = new KnownClusters(keysOf(input)).list().find((one) => one.clusterId === clusterId);
  const site = {
    cluster: known?.name ?? name,
    listenerName: listenerNameOfSite(name),
    fingerprints: remoteAccess.fingerprints,
    open,
    explainSilence: () => files.report().then(explainSilence, explainExpected),
  };
  await connectSite(site, input, command);
}

function explainSilence({ site, problems, remoteAccess }: Report): string {
  const problem = problems.find((one) => one.subject === subject);
  return printable(
    problem
      ? `The site reports: ${problem.title} ${problem.advice}`
      : `Check that --via leads to its relay, ${remoteAccess?.relay}, and that your account there may forward ports. Then see: trivet fleet show ${site}`,
  );
}

/** Prints nothing if a download fails, because the incomplete file would lock sites out. */
export async function relayKeysCommand(input: Input): Promise<void> {
  const directory = fleetDirectoryOf(input);
  const { readings } = await readReports(directory, await readFleet(directory));
  const unread = readings.find((one) => one.kind === 'unread');
  if (unread?.kind === 'unread')
    throw new BuildError(
      'offline',
      printable(`The report of ${unread.site.name} cannot be read: try again. ${unread.reason}`),
    );
  const keys = readings.map((one) => ({
    name: one.site.name,
    publicKey: one.kind === 'read' ? one.report.remoteAccess?.publicKey : undefined,
  }));
  const { text, faults } = formatSiteKeys(
    keys.flatMap(({ name, publicKey }) =>
      publicKey ? { listenerName: listenerNameOfSite(name), publicKey } : [],
    ),
  );
  const without = keys.filter(({ publicKey }) => !publicKey);
  const lacking = `${without.length} of ${keys.length} sites report no key, such as ${without[0]?.name}. They need the addon remote-access, and a readable report: see trivet fleet status.`;
  process.stderr.write(printableLines([...faults, ...(without.length > 0 ? [lacking] : [])]));
  if (text === '') throw new BuildError('publish', 'No site has a usable key, so nothing was printed.');
  process.stdout.write(text);
}
