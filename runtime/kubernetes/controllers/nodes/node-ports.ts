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

/**
 * Whether the Node is one of Trivet 0.2.0, which served 1.32, and named a port but no annotation. On an
 * image, the version after `+trivet.` is the recipe's. It decides only if the Node has an annotation, which
 * a rollback leaves.
 */
export function isFromVersion020(node: ApiObject): boolean {
  const version = stringAt(node, 'status', 'nodeInfo', 'kubeletVersion');
  const [, own] = /^v1\.32\.\d+\+trivet\.(.*)/.exec(version) ?? [];
  if (own === undefined || kubeletPortOf(node) === 0) return false;
  return own === '0.2.0' || stringAt(node, 'metadata', 'annotations', portsAnnotation) === '';
}
