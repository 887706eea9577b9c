/** Declares the component that lets pods follow their devices. */
import type { Declaration } from '../declaration.ts';

export const devices = {
  name: 'devices',
  startsAfterPods: true,
  lease: 'workloads',
  hasMethods: true,
  problems: {
    DeviceMissing: {
      delaySeconds: 30,
      followsOffline: true,
      command: 'trivet devices',
      help: 'No running machine has a [device](devices.md) that has a name. Plug it in, or correct its definition.',
    },
    DeviceElsewhere: {
      delaySeconds: 60,
      command: 'trivet devices',
      help: 'A pod cannot [follow its device](devices.md#unplugging-and-moving) to another machine. Plug the device back, or move the pod’s volume.',
    },
    DeviceInvalid: {
      help: 'The ConfigMap of a [device](devices.md#without-a-recipe) has a mistake. Correct it as the message says.',
    },
  },
} as const satisfies Declaration;
