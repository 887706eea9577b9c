/** The defaults in the spec of a pod, or of a template for pods. (pkg/apis/core/v1/defaults.go) Pure. */
import { roundUpToMilli } from '../../../../api/quantities.ts';
import type { Container, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { each, withChanged, withDefaults } from '../../meta/set-defaults.ts';
import { setVolumeDefaults } from '../volumes/volume-defaults.ts';
import { setContainerDefaults, setResourcesDefaults } from './container-defaults.ts';
import { removeDisabledFields } from './dropped-fields.ts';
import { setPodResourcesDefaults } from './pod-resources.ts';

export function setPodSpecDefaults(spec: PodSpec): PodSpec {
  // `serviceAccount` is the older name of `serviceAccountName`. Both fields get the value of
  // `serviceAccountName`, or that of `serviceAccount` if `serviceAccountName` is missing.
  const account = spec.serviceAccountName || spec.serviceAccount;
  const filled = withDefaults<PodSpec>(spec, {
    dnsPolicy: 'ClusterFirst',
    restartPolicy: 'Always',
    securityContext: {},
    terminationGracePeriodSeconds: 30,
    schedulerName: 'default-scheduler',
  });
  const named = account ? { ...filled, serviceAccountName: account, serviceAccount: account } : filled;
  return withChanged<PodSpec>(removeDisabledFields(named), {
    volumes: each(setVolumeDefaults),
    initContainers: each(setContainerDefaults<Container>),
    containers: each(setContainerDefaults<Container>),
    ephemeralContainers: each(setContainerDefaults),
    overhead: roundUpToMilli,
    resources: setResourcesDefaults,
  });
}

/**
 * Fills in all defaults of a pod. The defaults for `enableServiceLinks`, requests and host ports apply only
 * to pods, not to templates.
 */
export function setSpecOfPodDefaults(spec: PodSpec): PodSpec {
  const setDefaults = (container: Container): Container =>
    requestsFromLimits(spec.hostNetwork === true ? withHostPorts(container) : container);
  const filled = setPodSpecDefaults(withDefaults(spec, { enableServiceLinks: true }));
  return setPodResourcesDefaults(
    withChanged(filled, { containers: each(setDefaults), initContainers: each(setDefaults) }),
  );
}

function requestsFromLimits(container: Container): Container {
  const { limits, requests } = container.resources ?? {};
  if (limits === undefined) return container;
  return { ...container, resources: { ...container.resources, requests: { ...limits, ...requests } } };
}

/** Sets missing host ports to the container port, because the pod uses the network of the node. */
function withHostPorts(container: Container): Container {
  return withChanged(container, {
    ports: each((port) => ((port.hostPort ?? 0) === 0 ? { ...port, hostPort: port.containerPort } : port)),
  });
}
