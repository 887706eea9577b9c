/** Finds the pod template in a workload. Pure. */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSet, objectAt } from '../../../api/objects/read-path.ts';
import type { GroupResource } from '../../../api/status.ts';
import { formatGroupResource } from '../../../api/status.ts';
import type { CheckedPod } from './checks.ts';

/** The path of the template in an object, by `RESOURCE.GROUP`. */
const templates: Readonly<Record<string, readonly string[]>> = {
  podtemplates: ['template'],
  replicationcontrollers: ['spec', 'template'],
  'replicasets.apps': ['spec', 'template'],
  'deployments.apps': ['spec', 'template'],
  'statefulsets.apps': ['spec', 'template'],
  'daemonsets.apps': ['spec', 'template'],
  'jobs.batch': ['spec', 'template'],
  'cronjobs.batch': ['spec', 'jobTemplate', 'spec', 'template'],
};

/** Returns null if the object has no template. */
export function templateOf(resource: GroupResource, object: ApiObject): CheckedPod | null {
  const path = templates[formatGroupResource(resource)];
  if (path === undefined) return null;
  const template = objectAt(object, ...path);
  return isSet(template.spec) ? podOf(template as ApiObject) : null;
}

export function podOf({ metadata, spec }: ApiObject): CheckedPod {
  const annotations = metadata?.annotations ?? {};
  const { containers = [], ...others } = (spec ?? {}) as Partial<CheckedPod['spec']>;
  return { annotations, spec: { ...others, containers } };
}
