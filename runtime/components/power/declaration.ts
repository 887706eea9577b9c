/** Declares the component that stops the pods before a shutdown. */
import type { Declaration } from '../declaration.ts';

export const power = {
  name: 'power',
  methods: ['site.shutdown', 'pods.stop'],
  earlyMethods: ['site.shutdown', 'pods.stop'],
} as const satisfies Declaration;
