/** The defaults of a container. (k8s.io/kubernetes/pkg/apis/core/v1/defaults.go) Pure. */
import { roundUpToMilli } from '../../../../api/quantities.ts';
import type {
  Container,
  EnvVar,
  HTTPGetAction,
  Lifecycle,
  LifecycleHandler,
  Probe,
  ResourceRequirements,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { each, withChanged, withDefaults } from '../../meta/set-defaults.ts';
import { defaultPullPolicy } from './image-name.ts';

/** Fills in the defaults of main, init and ephemeral containers. */
export function setContainerDefaults<T extends Container>(container: T): T {
  const filled = withDefaults<Container>(container, {
    imagePullPolicy: defaultPullPolicy(container.image ?? ''),
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
  });
  return withChanged<Container>(filled, {
    ports: each((port) => withDefaults(port, { protocol: 'TCP' })),
    env: each(setVariableDefaults),
    resources: setResourcesDefaults,
    livenessProbe: setProbeDefaults,
    readinessProbe: setProbeDefaults,
    startupProbe: setProbeDefaults,
    lifecycle: setLifecycleDefaults,
  }) as T;
}

/** Rounds the requests and limits of a container or a volume claim up to whole thousandths. */
export function setResourcesDefaults<T extends Pick<ResourceRequirements, 'limits' | 'requests'>>(
  resources: T,
): T {
  return withChanged<Pick<ResourceRequirements, 'limits' | 'requests'>>(resources, {
    limits: roundUpToMilli,
    requests: roundUpToMilli,
  }) as T;
}

function setVariableDefaults(variable: EnvVar): EnvVar {
  return withChanged(variable, {
    valueFrom: (from) =>
      withChanged(from, {
        fieldRef: (selector) => withDefaults(selector, { apiVersion: 'v1' }),
        fileKeyRef: (selector) => withDefaults(selector, { optional: false }),
      }),
  });
}

function setProbeDefaults(probe: Probe): Probe {
  const filled = withDefaults(probe, {
    timeoutSeconds: 1,
    periodSeconds: 10,
    successThreshold: 1,
    failureThreshold: 3,
  });
  return withChanged(filled, {
    httpGet: setHttpGetDefaults,
    grpc: (action) => withDefaults(action, { service: '' }),
  });
}

function setLifecycleDefaults(lifecycle: Lifecycle): Lifecycle {
  const setDefaults = (handler: LifecycleHandler) => withChanged(handler, { httpGet: setHttpGetDefaults });
  return withChanged(lifecycle, { postStart: setDefaults, preStop: setDefaults });
}

function setHttpGetDefaults(action: HTTPGetAction): HTTPGetAction {
  return withDefaults(action, { path: '/', scheme: 'HTTP' });
}
