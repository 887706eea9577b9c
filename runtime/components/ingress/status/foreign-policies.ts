/** Finds NetworkPolicies that admit the ingress controller of another cluster, but not this one. */

import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import type { Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type {
  NetworkPolicy,
  NetworkPolicyPeer,
} from '../../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { selects } from '../../../kubernetes/apiserver/kinds/meta/selection.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { networkPolicies } from '../../../kubernetes/network/policies/observe-policies.ts';
import { ingressPeer } from '../../../kubernetes/network/policies/peers.ts';
import type { Planned } from '../follow-routes.ts';

/** The usual namespaces and labels of controllers. MicroK8s has the namespace `ingress`. */
const controllers =
  /"((?:rke2-)?ingress-nginx|nginx-ingress[\w-]*|traefik|haproxy-(?:ingress|controller)|ingress)"/;
const remedy =
  'Add this to its "from": {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}, podSelector: {matchLabels: {app.kubernetes.io/name: trivet-ingress}}}';

/** The result lists the problems while this node leads. */
export function followPolicies(
  { informers, signal }: ControllerContext,
  current: () => Planned | null,
): () => readonly Problem[] {
  const { lister } = informers.of(networkPolicies);
  return () => {
    const planned = current();
    return planned && !signal.aborted ? foreignPolicies(planned, lister.all()) : [];
  };
}

/** Takes a Service's selector for the labels of its pods, because the addon does not follow pods. */
function foreignPolicies(
  { plan, objects }: Planned,
  policies: readonly Typed<NetworkPolicy>[],
): readonly Problem[] {
  const keys = new Set(
    plan.routes.flatMap(({ targets }) => targets.flatMap(({ upstream }) => upstream?.service ?? [])),
  );
  const blocking = [...keys].flatMap((key) => {
    const { metadata, spec } = objects.service(key) ?? {};
    const own = policies.filter(
      (policy) =>
        policy.metadata.namespace === metadata?.namespace &&
        policy.spec?.policyTypes?.includes('Ingress') &&
        selects(policy.spec.podSelector ?? {}, spec?.selector) === true,
    );
    return own.some((policy) => peersOf(policy).some(isIngress)) ? [] : own;
  });
  return [...new Set(blocking)].flatMap((policy) => {
    const [, other] = controllers.exec(JSON.stringify(peersOf(policy))) ?? [];
    if (other === undefined) return [];
    const { namespace = '', name } = policy.metadata;
    const subject = `NetworkPolicy ${keyOf(policy)}`;
    return problemOf('PolicyOmitsIngress', subject, {
      namespace,
      title: `${subject} admits "${other}", but not Trivet’s ingress, so clients may get 503.`,
      advice: remedy,
      command: `kubectl -n ${namespace} edit networkpolicy ${name}`,
    });
  });
}

function peersOf({ spec }: NetworkPolicy): readonly NetworkPolicyPeer[] {
  return (spec?.ingress ?? []).flatMap(({ from = [], ports = [] }) =>
    from.length + ports.length === 0 ? [{ namespaceSelector: {} }] : from,
  );
}

function isIngress({ namespaceSelector, podSelector = {} }: NetworkPolicyPeer): boolean {
  return (
    namespaceSelector !== undefined &&
    selects(namespaceSelector, { 'kubernetes.io/metadata.name': ingressPeer.namespace }) === true &&
    selects(podSelector, ingressPeer.labels) === true
  );
}
