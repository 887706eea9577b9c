/** `trivet down`: removes clusters of `trivet up`. */

import path from 'node:path';
import type { Input } from '../../runtime/cli/words/command.ts';
import { clustersDirectory, listClusters, readClusterName } from '../local/up/cluster-record.ts';
import { lockClusters, removeCluster } from '../local/up/remove-cluster.ts';
import { useOwnHome } from '../local/up/user-kubeconfig.ts';

/** Succeeds also if there is no such cluster, so that scripts can always end with this command. */
export async function downCommand(input: Input): Promise<void> {
  const wanted = readClusterName(input.text('name'));
  useOwnHome();
  const chosen = (): readonly string[] =>
    listClusters().filter((name) => input.flag('all') || name === wanted);
  if (chosen().length === 0) {
    const others = listClusters();
    const sentences = [
      input.flag('all') ? 'There is no cluster.' : `There is no cluster ${wanted}.`,
      ...(others.length > 0 ? [`Choose one with --name: ${others.join(', ')}.`] : []),
      ...(process.geteuid?.() === 0 ? [] : ['For a cluster that was started with sudo, use sudo here too.']),
    ];
    process.stderr.write(`${sentences.join(' ')}\n`);
    return;
  }
  await using _lock = await lockClusters();
  for (const name of chosen()) {
    await removeCluster(path.join(clustersDirectory(), name));
    process.stdout.write(`The cluster ${name} is removed.\n`);
  }
}
