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
import { CommandError, usageError } from './words/command-error.ts';

export interface KubeconfigOptions extends RemoteOptions {
  readonly out: string | undefined;
  readonly force: boolean;
  /** Add the cluster to the kubeconfig that kubectl uses. */
  readonly isMerged: boolean;
  /** The port of the Kubernetes API on the nodes. */
  readonly apiPort: number;
  /** The colleague who gets access; undefined for the operator. */
  readonly user: string | undefined;
  /** The ClusterRole that the colleague gets. */
  readonly role: string;
  /** The colleague whose access ends, or the ID of an operator's kubeconfig. */
  readonly revoke: string | undefined;
  /** The namespaces of the colleague's role. Default: the whole cluster. */
  readonly namespaces?: readonly string[];
  readonly allowsTakeover?: boolean;
  readonly ttl?: string | undefined;
  readonly isListing?: boolean;
}

export async function kubeconfigCommand(options: KubeconfigOptions): Promise<void> {
  checkOptions(options);
  const grant = readGrant(options);
  const session = await openSession(options);
  const { nodes, floating } = await findApiNodes(session, options.apiPort);
  const { revoke, isListing } = options;
  const isOwn = grant === null && !isListing && revoke === undefined;
  const destination = path.basename(
    options.out ?? (options.isMerged ? usualKubeconfig(process.env) : 'stdout'),
  );
  const { answerer, own } = await askAccess(session, isOwn ? destination : undefined);
  const cluster = session.local?.name ?? answerer.cluster;
  const node = floating ?? (nodes[0] as KubeconfigNode);
  const api = { node, ...own };
  const agent = () => connectRemote(options);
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
      : await grantColleague(api, agent, grant, options.allowsTakeover === true).catch(asCommandError);
  const text = formatKubeconfig({ ...access, cluster, nodes, floating, namespace: grant?.namespaces[0] });
  const file = save(text, options);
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

function readGrant({ user, role, namespaces = [], ttl }: KubeconfigOptions): ColleagueGrant | null {
  if (user === undefined) return null;
  const validSeconds = readTtl(ttl ?? '365d');
  if (validSeconds < 600) throw usageError(`--ttl ${ttl}: it must be at least 10m.`);
  return { name: user, role, namespaces, validSeconds };
}

function checkOptions({ out, force, user, revoke }: KubeconfigOptions): void {
  if (out !== undefined && !force && existsSync(out))
    throw usageError(`${out} exists: name another file with --out, or replace it with --force.`);
  for (const name of [user, revoke]) {
    if (name !== undefined && !colleagueName.test(name))
      throw usageError(
        `"${name}" is not possible as a name: it must be 1 to 63 lower-case letters, digits, dots or hyphens, and start and end with a letter or digit.`,
      );
  }
}

/** Returns the file that was written; null for standard output. */
function save(text: string, { out, isMerged }: KubeconfigOptions): string | null {
  try {
    if (isMerged) {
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
