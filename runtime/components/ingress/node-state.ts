/** Says in sentences why the ingress of a node does not work. Pure. */

import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isFinal } from '../../kubernetes/node/plan/phase.ts';
import { standardPorts } from './declaration.ts';
import type { ProxyLoad } from './haproxy/control.ts';
import type { Outcome } from './haproxy/proxy.ts';
import type { Scheme } from './routes/route.ts';

export const logAdvice = 'The log of trivet-ingress.service may say more.';

/** Returns the pod that has declared the scheme's port of this node. It keeps the port. */
export function podWithPort(pods: readonly Pod[], scheme: Scheme): Pod | undefined {
  return pods.find(({ spec, status }) => {
    const ports = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(
      ({ ports = [] }) => ports,
    );
    return (
      !isFinal(status?.phase ?? '') &&
      ports.some(({ hostPort, protocol = 'TCP' }) => hostPort === standardPorts[scheme] && protocol === 'TCP')
    );
  });
}

/** Returns null if HAProxy serves both ports. */
export function obstacleOf(
  outcome: Exclude<Outcome, { kind: 'refused' }>,
  pods: readonly Pod[],
): string | null {
  if (outcome.kind === 'noProgram') return outcome.sentence;
  if (outcome.kind === 'starting') return `HAProxy has not started yet. ${logAdvice}`;
  const sentences = outcome.occupied.map((scheme) => {
    const pod = podWithPort(pods, scheme)?.metadata;
    const cause = pod
      ? `the pod ${pod.namespace}/${pod.name} has it. Remove the pod's hostPort.`
      : 'another program listens there. Stop it, or give it another port.';
    return `The ingress cannot use port ${standardPorts[scheme]} of this node, because ${cause}`;
  });
  return sentences.join(' ') || null;
}

/** The count of a full HAProxy is a little below the limit whenever connections have just ended. */
const fullShare = 0.95;

/** Returns null while HAProxy has room for new visitors. */
export function explainFull(load: ProxyLoad | null): string | null {
  if (load === null || !(load.connections >= load.limit * fullShare)) return null;
  return `The ingress is at its limit of ${load.limit} connections, so new clients of all hosts wait. Find the application that keeps them open, or raise the limit: trivet enable ingress --set maxConnections=NUMBER`;
}
