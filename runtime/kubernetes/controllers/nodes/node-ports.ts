/**
 * The port that a Node names as its kubelet's. Prometheus reads metrics there. Members of version 0.2.0 send
 * logs and exec there, but a machine's firewall may allow only the API's port. Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { numberAt, stringAt } from '../../api/objects/read-path.ts';

/** Its value is `api=6443,metrics=10250`. The Nodes of earlier versions lack it. */
export const portsAnnotation = 'trivet-ports';

export function formatPorts(api: number, metrics: number | null): string {
  return `api=${api},metrics=${metrics ?? 0}`;
}

export function kubeletPortOf(node: ApiObject | null): number {
  return numberAt(node, 'status', 'daemonEndpoints', 'kubeletEndpoint', 'Port');
}

/** Ignores an annotation that does not fit the status, because a machine that has rolled back leaves one. */
export function apiPortOf(node: ApiObject | null): number {
  const text = stringAt(node, 'metadata', 'annotations', portsAnnotation);
  const [, api, metrics] = /^api=(\d+),metrics=(\d+)/.exec(text) ?? [];
  return Number(metrics) === kubeletPortOf(node) ? Number(api) : kubeletPortOf(node);
}
