import type { Container } from '../../api/schemas/generated/types/api-core-v1.ts';

/** The container that is the target of a probe or hook. */
export interface Probed {
  readonly containerId: string;
  readonly container: Container;
  /** The pod's address. */
  readonly host: string;
}

/** Says that a probe cannot be run at all, so that nothing is known about the container's health. */
export class ProbeError extends Error {
  override readonly name = 'ProbeError';
}

/** Returns the number of a port. Throws if `port` is a name that none of the container's ports has. */
export function portOf(port: number | string, { ports = [] }: Container): number {
  const found = Number(ports.find(({ name }) => name === port)?.containerPort ?? port);
  if (Number.isNaN(found)) throw new ProbeError(`couldn't find port: the container has none named "${port}"`);
  return found;
}
