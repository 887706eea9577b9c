/** All components of the agent. The code of each is loaded when it is first enabled. */
import type { Component } from './component.ts';

export const components: readonly Component[] = [
  { name: 'containers', load: () => import('./containers/start.ts') },
  { name: 'scheduler', lease: 'workloads', load: () => import('./scheduler/start.ts') },
  {
    name: 'rollout',
    lease: 'workloads',
    methods: ['update.rollout'],
    load: () => import('./rollout/start.ts'),
  },
  { name: 'manifests', lease: 'workloads', load: () => import('./manifests/start.ts') },
];
