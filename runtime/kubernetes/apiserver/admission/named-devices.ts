/** Refuses a pod that asks for a device of other namespaces. It would otherwise occupy the device. */
import {
  deviceNamespace,
  deviceObjectPrefix,
  explainForbidden,
  readDeviceObject,
} from '../../../config/devices-schema.ts';
import { devicesOfPod } from '../../api/named-devices.ts';
import { isOf, type Plugin, refuse } from './plugin.ts';
import type { FindParams } from './policies/params.ts';

export function namedDeviceAccess(find: FindParams): Plugin {
  return {
    validate: async (asked) => {
      if (asked.operation !== 'CREATE' || !isOf(asked, 'pods')) return;
      for (const name of devicesOfPod(asked.object?.spec)) {
        const found = await find(
          { apiVersion: 'v1', kind: 'ConfigMap' },
          deviceNamespace,
          deviceObjectPrefix + name,
        );
        // The definition may come later. The node checks again.
        const definition = found?.objects.map(readDeviceObject)[0]?.definition;
        const why = definition && explainForbidden(name, definition, asked.namespace);
        if (why) throw refuse(asked, why);
      }
    },
  };
}
