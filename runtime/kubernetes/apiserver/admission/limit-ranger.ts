/**
 * Applies the LimitRanges of a namespace: sets the defaults of pods, then checks the bounds of pods and of
 * claims. (plugin/pkg/admission/limitranger)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Quantities } from '../../api/quantities.ts';
import type {
  Container,
  LimitRange,
  PersistentVolumeClaim,
  Pod,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { joinErrors } from '../../api/status.ts';
import { checkClaim, checkPod } from './limit-bounds.ts';
import { type Asked, isOf, objectOf, type Plugin, refuse } from './plugin.ts';
import type { Reads } from './reads.ts';

const annotation = 'kubernetes.io/limit-ranger';

export function limitRanger(reads: Reads): Plugin {
  return {
    mutate: async (asked) => {
      if (!isOf(asked, 'pods') || !isLimited(asked)) return asked.object;
      let pod = objectOf<Pod>(asked);
      for (const range of await rangesOf(reads, asked)) pod = withDefaults(pod, range);
      return pod as unknown as ApiObject;
    },
    validate: async (asked) => {
      if (!isLimited(asked)) return;
      for (const range of await rangesOf(reads, asked)) {
        const complaints = isOf(asked, 'pods', 'pods/resize')
          ? checkPod(objectOf<Pod>(asked), range)
          : checkClaim(objectOf<PersistentVolumeClaim>(asked), range);
        if (complaints.length > 0) throw refuse(asked, joinErrors(complaints));
      }
    },
  };
}

/**
 * Updates of pods are not checked, because only `pods/resize` changes requests. Objects that are being
 * deleted are not checked either.
 */
function isLimited(asked: Asked): boolean {
  const { operation, old } = asked;
  if (operation !== 'CREATE' && operation !== 'UPDATE') return false;
  if (old !== null && (old.metadata.deletionTimestamp ?? null) !== null) return false;
  return (
    isOf(asked, 'persistentvolumeclaims', 'pods/resize') || (isOf(asked, 'pods') && operation === 'CREATE')
  );
}

async function rangesOf(reads: Reads, { namespace }: Asked): Promise<readonly LimitRange[]> {
  return (await reads.list('limitRanges', namespace)) as unknown as readonly LimitRange[];
}

/** Sets the defaults, and lists them in a new annotation of the pod. */
function withDefaults(pod: Pod, range: LimitRange): Pod {
  if (pod.spec === undefined) return pod;
  const ofContainers = (range.spec?.limits ?? []).filter(({ type }) => type === 'Container');
  const limits: Quantities = Object.assign({}, ...ofContainers.map((one) => one.default ?? {}));
  const requests: Quantities = Object.assign({}, ...ofContainers.map((one) => one.defaultRequest ?? {}));
  const notes: string[] = [];
  const fill =
    (what: string) =>
    (container: Container): Container => {
      const { name = '', resources } = container;
      const filled = {
        limits: { ...limits, ...resources?.limits },
        requests: { ...requests, ...resources?.requests },
      };
      const setRequests = missing(requests, resources?.requests);
      const setLimits = missing(limits, resources?.limits);
      if (setRequests.length > 0) notes.push(`${setRequests.join(', ')} request for ${what} ${name}`);
      if (setLimits.length > 0) notes.push(`${setLimits.join(', ')} limit for ${what} ${name}`);
      return { ...container, resources: { ...resources, ...filled } };
    };
  const containers = pod.spec.containers.map(fill('container'));
  const initContainers = pod.spec.initContainers?.map(fill('init container'));
  if (notes.length === 0) return pod;
  const { annotations } = pod.metadata ?? {};
  const metadata = {
    ...pod.metadata,
    annotations: { ...annotations, [annotation]: `LimitRanger plugin set: ${notes.join('; ')}` },
  };
  const others = initContainers === undefined ? {} : { initContainers };
  return { ...pod, metadata, spec: { ...pod.spec, ...others, containers } };
}

function missing(wanted: Quantities, there: Quantities | undefined): readonly string[] {
  return Object.keys(wanted)
    .filter((name) => there === undefined || !Object.hasOwn(there, name))
    .sort();
}
