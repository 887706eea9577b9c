/**
 * The port that a Node names as its kubelet's. Prometheus reads metrics there. Members send logs and exec to
 * the API's port, because a machine's firewall may allow only that one. Pure.
 */
import type { NodeObject } from '../../api/objects/object-bytes.ts';

/** Its value is `api=6443,metrics=10250`. */
export const portsAnnotation = 'trivet-ports';

export function formatPorts(api: number, metrics: number | null): string {
  return `api=${api},metrics=${metrics ?? 0}`;
}

export function kubeletPortOf(node: NodeObject | null): number {
  return node?.status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
}

export function apiPortOf(node: NodeObject | null): number {
  const [, api] = /^api=(\d+),/.exec(node?.metadata.annotations?.[portsAnnotation] ?? '') ?? [];
  return api === undefined ? kubeletPortOf(node) : Number(api);
}
