/** A restored Service gets its cluster IP and node ports back, as far as they are free. Pure. */
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Service, ServiceSpec } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

export interface Address {
  /** As the API names it in a refusal. */
  readonly field: string;
  /** Such as `node port 30080`. */
  readonly text: string;
}

export function addressesOf(service: ObjectLike<Service>): readonly Address[] {
  const address = service.spec?.clusterIP ?? '';
  const ports = [
    ...(service.spec?.ports ?? []).map(
      (port, index) => [`spec.ports[${index}].nodePort`, port.nodePort ?? 0] as const,
    ),
    ['spec.healthCheckNodePort', service.spec?.healthCheckNodePort ?? 0] as const,
  ];
  return [
    ...(['', 'None'].includes(address) ? [] : [{ field: 'spec.clusterIPs', text: `cluster IP ${address}` }]),
    ...ports.flatMap(([field, port]) => (port === 0 ? [] : { field, text: `node port ${port}` })),
  ];
}

/** The API then chooses free ones, or keeps those of the present Service. */
export function withoutAddresses(service: ObjectLike<Service>, addresses: readonly Address[]): ApiObject {
  const drops = (field: string) => addresses.some((one) => one.field === field);
  const spec: ServiceSpec = { ...service.spec };
  if (drops('spec.clusterIPs')) for (const field of ['clusterIP', 'clusterIPs'] as const) delete spec[field];
  if (drops('spec.healthCheckNodePort')) delete spec.healthCheckNodePort;
  if (spec.ports !== undefined)
    spec.ports = spec.ports.map((port, index) => {
      const { nodePort, ...others } = port;
      return drops(`spec.ports[${index}].nodePort`) ? others : port;
    });
  return { ...service, spec };
}
