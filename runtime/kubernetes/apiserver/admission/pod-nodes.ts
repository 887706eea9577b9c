/**
 * Plugins that read the node of a pod. (plugin/pkg/admission: podtopologylabels, podresize,
 * nodedeclaredfeatures)
 */
import { stringAt } from '../../api/objects/read-path.ts';
import { nanosOf, type Quantities } from '../../api/quantities.ts';
import type { Node, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podSpecOf } from '../kinds/core/pods/check-pod.ts';
import { podTotal } from '../kinds/core/pods/pod-resources.ts';
import { isSame } from '../kinds/meta/field-checks.ts';
import { isOf, type Plugin, refuse, refuseWithCause } from './plugin.ts';
import type { Reads } from './reads.ts';

const topologyKeys = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];

/** Copies the node's zone and region to a pod's labels, where the pod can read them. */
export function podTopologyLabels(reads: Reads): Plugin {
  return {
    mutate: async (asked) => {
      const { object, operation } = asked;
      if (object === null || operation !== 'CREATE' || !isOf(asked, 'pods', 'pods/binding', 'bindings'))
        return object;
      const name = stringAt(object, 'spec', 'nodeName') || stringAt(object, 'target', 'name');
      const node = name === '' ? null : await reads.get('nodes', '', name);
      const copied = Object.entries(node?.metadata.labels ?? {}).filter(([key]) =>
        topologyKeys.includes(key),
      );
      if (copied.length === 0) return object;
      const labels = { ...object.metadata.labels, ...Object.fromEntries(copied) };
      return { ...object, metadata: { ...object.metadata, labels } };
    },
  };
}

/** Refuses a resize that the pod's node can never perform. */
export function refuseInfeasibleResize(reads: Reads): Plugin {
  return {
    validate: async (asked) => {
      const { object, old } = asked;
      if (object === null || old === null || !isOf(asked, 'pods/resize')) return;
      const spec = podSpecOf(object);
      if (!spec.nodeName || object.metadata.generation === old.metadata.generation) return;
      const node = (await reads.get('nodes', '', spec.nodeName)) as Node | null;
      if (node === null) throw refuse(asked, `node "${spec.nodeName}" not found`);
      const { declaredFeatures = [], allocatable = {} } = node.status ?? {};
      const missing = neededFeatures(spec, podSpecOf(old)).filter((name) => !declaredFeatures.includes(name));
      if (missing.length > 0)
        throw refuse(
          asked,
          `pod update requires features ${missing.join(', ')} which are not available on node "${spec.nodeName}"`,
        );
      const lacking = shortages(podTotal(spec, 'requests'), allocatable);
      if (lacking.length === 0) return;
      const why = `node didn't have enough allocatable resources: ${lacking.join('; ')}`;
      // Autoscalers recognize the refusal by this cause.
      throw refuseWithCause(asked, why, { reason: 'NodeCapacity' });
    },
  };
}

function neededFeatures(next: PodSpec, old: PodSpec): readonly string[] {
  const ofInit = ({ initContainers = [] }: PodSpec) =>
    initContainers
      .filter(({ restartPolicy }) => restartPolicy !== 'Always')
      .map(({ resources }) => resources);
  return [
    ...(isSame(next.resources, old.resources) ? [] : ['InPlacePodLevelResourcesVerticalScaling']),
    ...(isSame(ofInit(next), ofInit(old)) ? [] : ['InPlacePodVerticalScalingInitContainers']),
  ];
}

function shortages(requests: Quantities, allocatable: Quantities): readonly string[] {
  const nanosOfUnit = { cpu: 10n ** 6n, memory: 10n ** 9n };
  return Object.entries(nanosOfUnit).flatMap(([name, unit]) => {
    const [wanted, most] = [nanosOf(requests[name]), nanosOf(allocatable[name])];
    return wanted > most ? [`${name}, requested: ${wanted / unit}, allocatable: ${most / unit}`] : [];
  });
}
