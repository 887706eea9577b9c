/** `trivet kubeconfig`: gives kubectl access to a cluster, for the operator or for a colleague. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { type ColleagueGrant, colleagueName } from '../cluster/operator/colleague.ts';
import { formatKubeconfig, type KubeconfigNode } from '../cluster/operator/kubeconfig.ts';
import { mergeKubeconfig, usualKubeconfig, writePrivate } from '../cluster/operator/merge-kubeconfig.ts';
import { grantColleague, listKubeconfigs, revokeKubeconfig } from './colleagues.ts';
import { connectRemote } from './connect-remote.ts';
import { findApiNodes } from './kubeconfig-nodes.ts';
import { askAccess, explainKey } from './operator-access.ts';
import { openSession, type RemoteOptions } from './remote-session.ts';
import { formatSeconds, readTtl } from './token.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

export async function kubeconfigCommand(remote: RemoteOptions | null, input: Input): Promise<void> {
  if (remote === null) throw usageError('kubeconfig needs --server ADDRESS, a node of the cluster.');
  const apiPort = input.count('apiPort', 1);
  if (apiPort > 65_535) throw usageError(`--api-port ${apiPort}: a port is a number from 1 to 65535.`);
  checkOptions(input);
  const grant = readGrant(input);
  const session = await openSession(remote);
  const { nodes, floating } = await findApiNodes(session, apiPort);
  const [revoke, isListing] = [input.text('revoke'), input.flag('list')];
  const isOwn = grant === null && !isListing && revoke === undefined;
  const destination = path.basename(
    input.text('out') ?? (input.flag('merge') ? usualKubeconfig(process.env) : 'stdout'),
  );
  const { answerer, own } = await askAccess(session, isOwn ? destination : undefined);
  const cluster = session.local?.name ?? answerer.cluster;
  const node = floating ?? (nodes[0] as KubeconfigNode);
  const api = { node, ...own };
  const agent = () => connectRemote(remote);
  if (answerer.role !== undefined && !isOwn)
    throw new CommandError(
      `Only full operators manage users and kubeconfigs, and your key has the role ${answerer.role}.`,
    );
  if (isListing || revoke !== undefined) {
    const result =
      revoke === undefined ? listKubeconfigs(api, agent) : revokeKubeconfig(api, agent, revoke, cluster);
    process.stdout.write(`${await result.catch(asCommandError)}\n`);
    return;
  }
  const access =
    grant === null
      ? own
      : await grantColleague(api, agent, grant, input.flag('allowTakeover')).catch(asCommandError);
  const text = formatKubeconfig({ ...access, cluster, nodes, floating, namespace: grant?.namespaces[0] });
  const file = save(text, input);
  const where = grant?.namespaces.length ? ` in ${grant.namespaces.join(', ')}` : '';
  const who =
    grant === null
      ? ''
      : ` for ${grant.name}, with the role ${grant.role}${where}, for ${formatSeconds(grant.validSeconds)},`;
  process.stderr.write(
    `trivet: ${file ?? 'the kubeconfig'} is valid${who} for the cluster ${cluster}${grant ? ', but only' : ''} until its CA changes (trivet ca rotate, or the removal of a node). It contains ${nodes.length === 1 ? 'one node' : `${nodes.length} nodes, each as a context`}; kubectl uses ${node.name}.\n`,
  );
  if (isOwn) for (const text of explainKey(own)) process.stderr.write(`trivet: ${text}\n`);
}

function readGrant(input: Input): ColleagueGrant | null {
  const [user, ttl] = [input.text('user'), input.text('ttl')];
  if (user === undefined) return null;
  const validSeconds = readTtl(ttl ?? '365d');
  if (validSeconds < 600) throw usageError(`--ttl ${ttl}: it must be at least 10m.`);
  return {
    name: user,
    role: input.text('role') ?? 'view',
    namespaces: input.texts('namespace'),
    validSeconds,
  };
}

function checkOptions(input: Input): void {
  const out = input.text('out');
  if (out !== undefined && !input.flag('force') && existsSync(out))
    throw usageError(`${out} exists: name another file with --out, or replace it with --force.`);
  for (const name of [input.text('user'), input.text('revoke')]) {
    if (name !== undefined && !colleagueName.test(name))
      throw usageError(
        `"${name}" is not possible as a name: it must be 1 to 63 lower-case letters, digits, dots or hyphens, and start and end with a letter or digit.`,
      );
  }
}

/** Returns the file that was written; null for standard output. */
function save(text: string, input: Input): string | null {
  const out = input.text('out');
  try {
    if (input.flag('merge')) {
      const file = usualKubeconfig(process.env);
      mergeKubeconfig(file, text);
      return file;
    }
    if (out === undefined) process.stdout.write(text);
    else writePrivate(out, text);
    return out ?? null;
  } catch (error) {
    return asCommandError(error as Error);
  }
}

function asCommandError(error: Error): never {
  throw new CommandError(error.message);
}
