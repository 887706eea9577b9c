/** Asks a member for the operator's credentials for the Kubernetes API. */
import { hostname } from 'node:os';
import * as z from 'zod';
import { updateStep } from '../admin/client.ts';
import type { OperatorCertificate } from '../admin/protocol.ts';
import type { Answerer, SessionOptions } from '../cluster/operator/session.ts';
import { createKubeconfigKey } from '../cluster/team/kubeconfig-key.ts';
import { formatEndpoint } from '../peers/endpoint.ts';
import { ask } from './remote-session.ts';
import { CommandError } from './words/command-error.ts';

const id = z.hex().length(16);
const certificateSchema: z.ZodType<OperatorCertificate> = z.object({
  clusterName: z.string(),
  operator: z.string().max(63),
  certificate: z.string().includes('BEGIN CERTIFICATE').max(262_144),
  caCertificate: z.string().includes('BEGIN CERTIFICATE').max(262_144),
  kubeconfig: z.object({ id, isListed: z.boolean(), displaced: z.array(id) }).optional(),
});

export interface OperatorAccess {
  readonly answerer: Answerer & { readonly cluster: string };
  readonly own: OperatorCertificate & { readonly privateKey: string };
}

/**
 * @param destination where the credentials will be stored. They then have a new key. Without it, they have
 * the operator's key, and must stay in this process.
 */
export async function askAccess(session: SessionOptions, destination?: string): Promise<OperatorAccess> {
  const made =
    destination === undefined
      ? null
      : createKubeconfigKey(session.key.privateKey, `${hostname()}:${destination}`);
  const { answerer, answer } = await ask('certificate', session, made ? { kubeconfig: made.request } : {});
  const { data } = certificateSchema.safeParse(answer);
  const { cluster } = answerer;
  if (data === undefined || cluster === null)
    throw new CommandError(`${formatEndpoint(session.server)} does not answer like a member of a cluster.`);
  if (made && data.kubeconfig === undefined)
    throw new CommandError(`${answerer.name} gives a kubeconfig no key of its own. ${updateStep}`);
  const { privateKey } = made ?? session.key;
  return { answerer: { ...answerer, cluster }, own: { ...data, privateKey } };
}

/** Returns the sentences that tell an operator how a new kubeconfig ends. */
export function explainKey({ kubeconfig }: OperatorCertificate): readonly string[] {
  if (kubeconfig === undefined) return [];
  const { id, isListed, displaced } = kubeconfig;
  return [
    `it has a key of its own. To end it${isListed ? '' : ', once the cluster has a quorum and lists it'}: trivet kubeconfig --revoke ${id}`,
    ...displaced.map(
      (other) =>
        `warning: the list of kubeconfigs is full, so the old kubeconfig ${other} has ended. Revoke those that you do not use: trivet kubeconfig --list`,
    ),
  ];
}
