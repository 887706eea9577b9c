/** Answers `trivet volumes`, for volumes of all classes. It does nothing until it is asked. */

import type { ComponentContext, RunningComponent } from '../component.ts';
import type { VolumesAnswer } from './list-volumes.ts';

declare module '../../admin/methods.ts' {
  interface AdminMethods {
    'volumes.list': { params: Empty; result: VolumesAnswer };
  }
}

export function start(context: ComponentContext): RunningComponent {
  return {
    methods: { 'volumes.list': async () => (await import('./list-volumes.ts')).listVolumes(context) },
  };
}
