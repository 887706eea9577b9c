/**
 * Trivet's support for the fields of a Service. As in Kubernetes, `loadBalancerIP` and `loadBalancerClass`
 * are only stored for the controller of a load balancer. `unused-kinds.ts` warns if there is none. Pure.
 */
import type { SupportTable } from './support.ts';

export const serviceFields: SupportTable = {
  Service: { implemented: 'metadata spec status' },
  ServiceSpec: {
    implemented: `ports selector clusterIP clusterIPs type externalIPs sessionAffinity loadBalancerIP
      loadBalancerSourceRanges externalName externalTrafficPolicy healthCheckNodePort
      publishNotReadyAddresses sessionAffinityConfig ipFamilies ipFamilyPolicy
      allocateLoadBalancerNodePorts loadBalancerClass internalTrafficPolicy
      trafficDistribution`,
  },
  ServicePort: { implemented: 'name protocol appProtocol port targetPort nodePort' },
  SessionAffinityConfig: { implemented: 'clientIP' },
  ClientIPConfig: { implemented: 'timeoutSeconds' },
  ServiceStatus: { implemented: 'loadBalancer conditions' },
  LoadBalancerStatus: { implemented: 'ingress' },
  LoadBalancerIngress: { implemented: 'ip hostname ipMode ports' },
  PortStatus: { implemented: 'port protocol error' },
};
