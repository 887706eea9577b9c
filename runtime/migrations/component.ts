/** The entry of `start.ts` for the agent's list of components. */
import type { Component } from '../components/component.ts';

export const migrations: Component = {
  name: 'migrations',
  runsOnWitness: false,
  lease: 'workloads',
  load: () => import('./start.ts'),
};
