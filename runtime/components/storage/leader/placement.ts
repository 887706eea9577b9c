/** Chooses the machine for a copy. Pure. */

/** A member of the cluster, as one volume sees it. */
export interface Machine {
  readonly name: string;
  readonly isOnline: boolean;
  readonly isWitness?: boolean | undefined;
  /** Whether it is about to leave the cluster, so that its copies must move. */
  readonly isLeaving?: boolean | undefined;
  /** A machine without a failure domain has one of its own. */
  readonly domain: string;
  /** Null if it cannot keep copies. */
  readonly freeBytes: number | null;
  /** Whether its labels and taints allow the volume's pod. */
  readonly fitsPod: boolean;
  /**
   * Whether it has a copy of another volume of that pod. A pod can move only to where all its volumes are.
   */
  readonly hasSibling: boolean;
}

export interface Wish {
  readonly bytes: number;
  /** The machine of the other copy. */
  readonly beside?: string;
  /** Machines that are chosen last. */
  readonly avoid?: readonly (string | undefined)[];
}

export function hasRoom({ isOnline, freeBytes }: Machine, bytes: number): boolean {
  return isOnline && freeBytes !== null && freeBytes >= bytes;
}

export function chooseMachine(
  machines: readonly Machine[],
  { bytes, beside, avoid = [] }: Wish,
): Machine | undefined {
  const domain = machines.find(({ name }) => name === beside)?.domain;
  const merits: readonly ((machine: Machine) => number | boolean | null)[] = [
    ({ name }) => !avoid.includes(name),
    ({ fitsPod }) => fitsPod,
    (machine) => machine.domain !== domain,
    ({ hasSibling }) => hasSibling,
    ({ freeBytes }) => freeBytes,
  ];
  const compare = (a: Machine, b: Machine) =>
    merits.map((merit) => Number(merit(b)) - Number(merit(a))).find((lead) => lead !== 0) ?? 0;
  return machines
    .filter((one) => one.name !== beside && !one.isLeaving && hasRoom(one, bytes))
    .sort(compare)[0];
}
