/**
 * Finds the cluster that a machine with a one-time token is about to join. The operator names some endpoints,
 * and each of them is asked to describe its cluster. This request changes nothing on either side.
 * `validateIntroduction` turns each answer into a `Finding`, and `explainSilence` does the same for each
 * failure.
 */

import { isIP } from 'node:net';
import { DialError } from '../../peers/dial.ts';
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';
import { RpcError } from '../../peers/rpc.ts';
import { caHashOf, type Token, tokenKeys } from '../../peers/token.ts';
import { splitBundle } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import { type NameLookup, systemLookup } from '../discovery/name-lookup.ts';
import { EnrolmentLinks, type Introduction } from './enrolment.ts';

export type Finding =
  | { readonly kind: 'found'; readonly introduction: Introduction; readonly at: Endpoint }
  /** The cluster or this machine refuses, so asking again will not help. */
  | { readonly kind: 'refused'; readonly message: string }
  /** There was no usable answer. Asking again may help. */
  | { readonly kind: 'silent'; readonly message: string };

/**
 * Asks all endpoints once. Returns the first answer that admits this machine, else the first refusal, else
 * all failures.
 */
export async function findCluster(
  endpoints: readonly Endpoint[],
  token: Token,
  self: NodeId,
  lookup: NameLookup = systemLookup(),
): Promise<Finding> {
  const links = new EnrolmentLinks(tokenKeys(token));
  try {
    const findings = await Promise.all(
      endpoints.map((endpoint) => askEndpoint(endpoint, token, self, links, lookup)),
    );
    return chooseFinding(findings.flat());
  } finally {
    links.close();
    lookup.cancel();
  }
}

async function askEndpoint(
  endpoint: Endpoint,
  token: Token,
  self: NodeId,
  links: EnrolmentLinks,
  lookup: NameLookup,
): Promise<Finding[]> {
  const found =
    isIP(endpoint.host.replace(/%.*$/, '')) !== 0
      ? { kind: 'found' as const, values: [endpoint.host] }
      : await lookup.addresses(endpoint.host);
  if (found.kind === 'failed')
    return [{ kind: 'silent', message: `${endpoint.host} cannot be looked up: ${found.reason}.` }];
  return Promise.all(
    found.values.map(async (host) => {
      const at = { host, port: endpoint.port };
      try {
        return validateIntroduction(await links.introduction(at, self), token, at);
      } catch (error) {
        return explainSilence(error, at);
      }
    }),
  );
}

function chooseFinding(findings: readonly Finding[]): Finding {
  for (const kind of ['found', 'refused'] as const) {
    const finding = findings.find((each) => each.kind === kind);
    if (finding !== undefined) return finding;
  }
  const messages = findings.map((finding) => (finding.kind === 'silent' ? finding.message : ''));
  return { kind: 'silent', message: [...new Set(messages)].join(' ') };
}

/**
 * Checks whether the answering cluster is the one that the token names, and whether it admits this machine.
 */
export function validateIntroduction(introduction: Introduction, token: Token, at: Endpoint): Finding {
  const { clusterName, caCertificate, objection } = introduction;
  if (!hashesOf(caCertificate).includes(token.caHash)) {
    const message = `The cluster "${clusterName}" at ${formatEndpoint(at)} does not have the CA that this token names: the token was mistyped, or the CA was replaced since it was made. Ask for another (trivet token create).`;
    return { kind: 'refused', message };
  }
  return objection === null
    ? { kind: 'found', introduction, at }
    : { kind: 'refused', message: `The cluster "${clusterName}" says: ${objection}` };
}

function hashesOf(caCertificate: string): string[] {
  try {
    return splitBundle(caCertificate).map(caHashOf);
  } catch {
    return [];
  }
}

/** Explains why a node did not introduce its cluster. */
export function explainSilence(error: unknown, at: Endpoint): Finding {
  const where = formatEndpoint(at);
  if (error instanceof DialError && error.code === 'wrongSecret') {
    const message = `${where} knows this token with another secret: the token was mistyped. Copy it again, or ask for another (trivet token create).`;
    return { kind: 'refused', message };
  }
  if (error instanceof DialError && error.code === 'otherCluster') {
    const message = `${where} does not know this token: it belongs to another cluster, was revoked or mistyped, or the node there does not vote (trivet status on a member shows who does).`;
    return { kind: 'refused', message };
  }
  if (error instanceof DialError) return { kind: 'silent', message: error.message };
  const text = error instanceof RpcError ? error.message : 'this version does not understand it.';
  return { kind: 'silent', message: `${where} gave no answer that can be used: ${text}` };
}
