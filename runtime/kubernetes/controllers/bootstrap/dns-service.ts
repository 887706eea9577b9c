/**
 * The Service `kube-system/kube-dns`. Programs look it up to find the address of the cluster's DNS server.
 * Every node answers at this address itself (`runtime/kubernetes/network/dns/`), so the Service has no
 * endpoints.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';

/** @param clusterIP the address of the DNS server */
export function dnsService(clusterIP: string): ApiObject {
  return {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: {
      namespace: 'kube-system',
      name: 'kube-dns',
      labels: { 'k8s-app': 'kube-dns' },
    },
    spec: {
      type: 'ClusterIP',
      clusterIP,
      ports: [
        { name: 'dns', port: 53, protocol: 'UDP', targetPort: 53 },
        { name: 'dns-tcp', port: 53, protocol: 'TCP', targetPort: 53 },
      ],
    },
  };
}
