/** A restored Service gets its cluster IP and node ports back, as far as they are free. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, numberAt, objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';

export interface Address {
  /** As the API names it in a refusal. */
  readonly field: string;
  /** Such as `node port 30080`. */
  readonly text: string;
}

export function addressesOf(service: ApiObject): readonly Address[] {
  const address = stringAt(service, 'spec', 'clusterIP');
  const ports = [
    ...listAt(service, 'spec', 'ports').map(
      (port, index) => [`spec.ports[${index}].nodePort`, numberAt(port, 'nodePort')] as const,
    ),
    ['spec.healthCheckNodePort', numberAt(service, 'spec', 'healthCheckNodePort')] as const,
  ];
  return [
    ...(['', 'None'].includes(address) ? [] : [{ field: 'spec.clusterIPs', text: `cluster IP ${address}` }]),
    ...ports.flatMap(([field, port]) => (port === 0 ? [] : { field, text: `node port ${port}` })),
  ];
}

/** The API then chooses free ones, or keeps those of the present Service. */
export function withoutAddresses(service: ApiObject, addresses: readonly Address[]): ApiObject {
  const drops = (field: string) => addresses.some((one) => one.field === field);
  const spec: Record<string, unknown> = { ...objectAt(service, 'spec') };
  if (drops('spec.clusterIPs')) for (const field of ['clusterIP', 'clusterIPs']) delete spec[field];
  if (drops('spec.healthCheckNodePort')) delete spec.healthCheckNodePort;
  if (spec.ports !== undefined)
    spec.ports = listAt(spec, 'ports').map((port, index) => {
      const { nodePort, ...others } = objectAt(port);
      return drops(`spec.ports[${index}].nodePort`) ? others : port;
    });
  return { ...service, spec };
}
