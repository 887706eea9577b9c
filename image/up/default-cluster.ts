/** Lets the commands for addons reach the cluster of `trivet up` without `--server`. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent } from '../../runtime/base/files/durable.ts';
import { addonCommands } from '../../runtime/cli/commands/addon-commands.ts';
import { defaultSocket } from '../../runtime/cli/commands/reach-node.ts';
import { pathsOf } from './cluster-plan.ts';
import { clustersDirectory, isRunning, listClusters, readRecord } from './cluster-record.ts';

/** Adds options only if the command names no node, this computer is none, and one local cluster runs. */
export function withLocalCluster(words: readonly string[], say: (text: string) => void): readonly string[] {
  const namesNode = words.some((word) =>
    /^(--(server|socket|keys|cluster|fingerprint|kubeconfig|context|help)(=|$)|-h$)/.test(word),
  );
  if (!addonCommands.some(({ name }) => name === words[0]) || namesNode) return words;
  if (process.env.TRIVET_SERVER || existsSync(defaultSocket)) return words;
  const all = listClusters().map((name) => path.join(clustersDirectory(), name));
  const [directory, ...others] = all.filter((one) => isRunning(readRecord(one)));
  const server = directory && others.length === 0 && readTextIfPresent(pathsOf(directory).server);
  if (!server) return words;
  say(`using the local cluster "${path.basename(directory)}"`);
  return [...words, '--server', server, '--keys', pathsOf(directory).keys];
}
