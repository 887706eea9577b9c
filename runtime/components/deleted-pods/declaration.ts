/** Declares the component that serves the logs of deleted pods. */
import type { Declaration } from '../declaration.ts';

export const deletedPods = {
  name: 'deleted-pods',
  methods: ['deletedPods.list', 'deletedPods.read'],
  earlyMethods: ['deletedPods.list', 'deletedPods.read'],
} as const satisfies Declaration;
