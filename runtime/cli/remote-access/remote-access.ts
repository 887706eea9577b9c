/** `trivet remote-access`. */

import { type AgentAddress, askAgent } from '../../admin/client.ts';
import { maxOpenMinutes, type RemoteAccessStatus } from '../../admin/remote-access.ts';
import { textOfLines } from '../../base/terminal-output.ts';
import { KnownClusters } from '../../cluster/operator/known-clusters.ts';
import { accountPattern, accountRule } from '../../components/remote-access/declaration.ts';
import { listenerNameOfCluster } from '../../components/remote-access/listeners.ts';
import { formatServerConfig, formatSiteKeys } from '../../components/remote-access/relay-config.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';

export async function remoteAccessCommand(input: Input, agent: () => AgentAddress): Promise<void> {
  const [operation = 'status', ...words] = input.args;
  if (operation === 'connect') return await connect(input, words);
  const print = (status: RemoteAccessStatus) =>
    input.flag('json') ? `${JSON.stringify(status, null, 2)}\n` : textOfLines([status.text]);
  const operations: Readonly<Record<string, () => Promise<string> | string>> = {
    status: () => askAgent(agent(), 'remote-access.status').then(print),
    open: () => askAgent(agent(), 'remote-access.open', { minutes: readMinutes(input) }).then(print),
    close: () => askAgent(agent(), 'remote-access.close').then(print),
    key: () => askAgent(agent(), 'remote-access.status').then(formatKey),
    'sshd-config': () => formatServerConfig(readUser(input)),
  };
  if (!Object.hasOwn(operations, operation))
    throw usageError(
      `There is no operation "${operation}": use ${Object.keys(operations).join(', ')} or connect.`,
    );
  if (words.length > 0)
    throw usageError(`remote-access ${operation} takes no argument: leave out "${words[0]}".`);
  process.stdout.write(await Promise.resolve(operations[operation]!()));
}

function readMinutes(input: Input): number {
  const minutes = input.count('minutes', 1);
  if (minutes <= maxOpenMinutes) return minutes;
  throw usageError(
    `--minutes must be at most ${maxOpenMinutes}. For more, use the addon’s setting open=always.`,
  );
}

function readUser(input: Input): string {
  const user = input.text('user') ?? '';
  if (accountPattern.test(user)) return user;
  throw usageError(`--user ${accountRule}.`);
}

function formatKey({ listenerName, publicKey }: RemoteAccessStatus): string {
  if (publicKey === null)
    throw new CommandError('The site has no key for the relay yet: see trivet addons, and try again.');
  const { text, faults } = formatSiteKeys([{ listenerName, publicKey }]);
  if (faults.length > 0) throw new CommandError(faults.join('\n'));
  return text;
}

async function connect(input: Input, [cluster, ...command]: readonly string[]): Promise<void> {
  if (cluster === undefined)
    throw usageError('Name a site that "trivet clusters" lists: trivet remote-access connect SITE');
  const { connectSite, keysOf } = await import('./connect-site.ts');
  const known = new KnownClusters(keysOf(input)).find(cluster);
  if (known === undefined)
    throw usageError(
      `This computer does not know the CA of ${cluster}, and a relay cannot vouch for it. Run "trivet status --server ADDRESS" once on the site’s network, or copy known-clusters/${cluster}.json from a colleague’s keys. In a fleet, use: trivet fleet connect`,
    );
  const explainSilence = () =>
    'Access may be closed: "trivet addons" at the site says why. For a site of a fleet, use: trivet fleet connect';
  const listenerName = listenerNameOfCluster(known.clusterId);
  await connectSite({ cluster, listenerName, fingerprints: [], explainSilence }, input, command);
}
