/** The members of the cluster, as its leader sees them. */

export interface RolloutMember {
  readonly name: string;
  readonly isOnline: boolean;
  readonly role: 'voter' | 'standby' | 'spare';
  readonly isLeader: boolean;
  readonly isWitness?: boolean;
  /** Missing until the leader has heard the member. */
  readonly protocol?: number | undefined;
}

export interface RolloutCluster {
  readonly id: string;
  readonly isHighlyAvailable: boolean;
  readonly members: readonly RolloutMember[];
}
