/** The ports of the host that a pod uses. Two pods on the same node cannot use the same port. Pure. */
import type { PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';

export interface HostPort {
  /** '0.0.0.0' for all addresses. */
  readonly address: string;
  readonly protocol: string;
  readonly port: number;
}

const anyAddress = '0.0.0.0';

export function hostPortsOf({ containers = [], initContainers = [] }: PodSpec): readonly HostPort[] {
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...containers, ...sidecars].flatMap(({ ports = [] }) =>
    ports.flatMap(({ hostPort = 0, hostIP = '', protocol = 'TCP' }) =>
      hostPort === 0 ? [] : [{ address: hostIP === '' ? anyAddress : hostIP, protocol, port: hostPort }],
    ),
  );
}

export function isSamePort(a: HostPort, b: HostPort): boolean {
  const isSameAddress = a.address === b.address || a.address === anyAddress || b.address === anyAddress;
  return a.port === b.port && a.protocol === b.protocol && isSameAddress;
}
