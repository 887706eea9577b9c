/**
 * Lists the containers of a pod, each with the path of its field. The order is that of kube-apiserver: init,
 * main and ephemeral containers. Pure.
 */
import type { Container, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';

export interface ContainerAtPath {
  readonly container: Container;
  /** For example `spec.containers[0]`. */
  readonly field: string;
}

export function allContainers(spec: PodSpec, field: string): readonly ContainerAtPath[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    (spec[list] ?? []).map((container, index) => ({ container, field: `${field}.${list}[${index}]` })),
  );
}
