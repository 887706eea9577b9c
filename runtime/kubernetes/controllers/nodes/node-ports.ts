/**
 * The port that a Node names as its kubelet's. Prometheus reads metrics there. Members send logs and exec to
 * the API's port, because a machine's firewall may allow only that one. Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { numberAt, stringAt } from '../../api/objects/read-path.ts';

/** Its value is `api=6443,metrics=10250`. */
export const portsAnnotation = 'trivet-ports';

export function formatPorts(api: number, metrics: number | null): string {
  return `api=${api},metrics=${metrics ?? 0}`;
}

export function kubeletPortOf(node: ApiObject | null): number {
  return numberAt(node, 'status', 'daemonEndpoints', 'kubeletEndpoint', 'Port');
}

export function apiPortOf(node: ApiObject | null): number {
  const [, api] = /^api=(\d+),/.exec(stringAt(node, 'metadata', 'annotations', portsAnnotation)) ?? [];
  return api === undefined ? kubeletPortOf(node) : Number(api);
}
