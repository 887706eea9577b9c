/** The names and addresses that every node's certificate for the Kubernetes API has. */
import { addressIn, serviceNumbers, usualRanges } from '../../base/cluster-network.ts';

/**
 * Every node's certificate has these names, because addresses alone are unreliable: a node's addresses may
 * change, or differ from those that clients use. A kubeconfig uses the first name (`tls-server-name`).
 */
export const apiNames: readonly string[] = [
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
  'localhost',
];

/**
 * The loopback addresses, and the address of the Service `kubernetes` in the usual range. Every certificate
 * has these addresses, because a certificate may be made before the cluster has chosen its range.
 */
export const apiAddresses: readonly string[] = [
  '127.0.0.1',
  '::1',
  addressIn(usualRanges.services, serviceNumbers.api),
];

/**
 * Returns the address of the Service `kubernetes`, by which pods reach the API.
 * @param services the cluster's range for Services; null if there is none yet
 */
export function apiServiceAddress(services: string | null): string | null {
  return services === null ? null : addressIn(services, serviceNumbers.api);
}
