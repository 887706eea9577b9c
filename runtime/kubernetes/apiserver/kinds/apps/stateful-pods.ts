/** Checks the pods and claims that a StatefulSet will create. Pure. */
import { dnsLabel } from '../../../api/objects/name-rules.ts';
import type { StatefulSetSpec } from '../../../api/schemas/generated/types/api-apps-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkPodSpec } from '../core/pods/check-pod-spec.ts';
import { checkClaimSpec } from '../core/volumes/claim-spec.ts';
import { checkOptionalName, inList } from '../meta/field-checks.ts';

export function checkStatefulPods({
  template,
  serviceName,
  volumeClaimTemplates: claims = [],
}: StatefulSetSpec): readonly FieldError[] {
  // The controller replaces both names, and each volume that has the name of a claim template.
  const { hostname: _, subdomain: __, volumes = [], ...others } = template.spec ?? { containers: [] };
  const names = new Set(claims.map(({ metadata }) => metadata?.name ?? ''));
  const claimed = [...names].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const spec = { ...others, volumes: [...volumes.filter(({ name }) => !names.has(name)), ...claimed] };
  return [
    ...inList(claims, 'spec.volumeClaimTemplates', (claim, at) =>
      checkClaimSpec(claim.spec ?? {}, `${at}.spec`),
    ),
    ...checkOptionalName(dnsLabel, serviceName, 'spec.serviceName'),
    ...checkPodSpec(spec, 'spec.template.spec', { isPod: false, podName: null }),
  ];
}
