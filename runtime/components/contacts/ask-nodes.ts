/** The side of the node that leads a trial. A node that does not answer only makes contacts unknown. */
import { timeoutSignal } from '../../base/host/time.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ComponentContext } from '../component.ts';
import { type Contacts, contactCalls } from './calls.ts';

const limitMilliseconds = 20_000;

/** Makes all nodes begin or go on recording. */
export async function recordContacts(services: ComponentContext): Promise<void> {
  const nodes = (await services.status()).nodes.filter(({ online, isWitness }) => online && !isWitness);
  await Promise.allSettled(
    nodes.map(({ name }) =>
      contactCalls.send(services, name, 'contacts.record', {}, timeoutSignal(limitMilliseconds)),
    ),
  );
}

export async function askContacts(services: ComponentContext, pod: Pod): Promise<Contacts | null> {
  const { metadata, spec, status } = pod;
  if (!spec?.nodeName || hasOtherWays(pod)) return null;
  const probes = spec.containers.flatMap((one) => [one.readinessProbe, one.livenessProbe, one.startupProbe]);
  const params = {
    uid: metadata?.uid ?? '',
    startTime: status?.startTime ?? '',
    addresses: (status?.podIPs ?? []).map(({ ip }) => ip),
    isProbed: probes.some((probe) => probe && !probe.exec),
  };
  return await contactCalls
    .send(services, spec.nodeName, 'contacts.read', params, timeoutSignal(limitMilliseconds))
    .catch(() => null);
}

/** Whether a pod can reach others without its link, or files without a claim. */
function hasOtherWays({ metadata, spec }: Pod): boolean {
  const writable = new Set(
    spec?.containers.flatMap(({ volumeMounts = [] }) =>
      volumeMounts.filter(({ readOnly }) => !readOnly).map(({ name }) => name),
    ),
  );
  return (
    spec?.hostNetwork === true ||
    metadata?.annotations?.['k8s.v1.cni.cncf.io/networks'] !== undefined ||
    spec?.volumes?.some(({ name, hostPath, nfs, csi }) => writable.has(name) && (hostPath || nfs || csi)) ===
      true
  );
}
