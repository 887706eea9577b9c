/** Nodes and pods for tests. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';

interface NodeOptions {
  readonly labels?: Readonly<Record<string, string>>;
  readonly allocatable?: Readonly<Record<string, string>>;
  readonly spec?: object;
  readonly status?: object;
}

/** By default, the node is ready and has 4 CPUs, 4Gi of memory and room for 110 pods. */
export function testNode(name: string, options: NodeOptions = {}): ApiObject {
  const { labels = {}, spec = {}, status } = options;
  const allocatable = { cpu: '4', memory: '4Gi', pods: '110', ...options.allocatable };
  const conditions = [{ type: 'Ready', status: 'True' }];
  return {
    kind: 'Node',
    apiVersion: 'v1',
    metadata: { name, labels: { 'kubernetes.io/hostname': name, ...labels } },
    spec,
    status: { allocatable, capacity: allocatable, conditions, ...status },
  };
}

interface PodOptions {
  readonly labels?: Readonly<Record<string, string>>;
  readonly requests?: Readonly<Record<string, string>>;
  readonly metadata?: object;
  readonly spec?: object;
}

/** A pod in the namespace `d`, by default with the label `app: web` and a request of 0.1 CPU. */
export function testPod(name: string, options: PodOptions = {}): ApiObject {
  const { labels = { app: 'web' }, requests = { cpu: '100m' }, metadata = {}, spec = {} } = options;
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name, namespace: 'd', labels, ...metadata },
    spec: { containers: [{ name: 'c', image: 'i', resources: { requests } }], ...spec },
  };
}
