/** Classes of devices. (pkg/apis/resource) Pure. */
import type { DeviceClass } from '../../../api/schemas/generated/types/api-resource-v1.ts';
import { isExtended } from '../core/resource-names.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { ifSet, inShortList, when } from '../meta/field-checks.ts';
import { checkDeviceConfiguration, checkDeviceSelectors, maxDeviceItems } from './device-fields.ts';

export const deviceClasses = kindStrategy<DeviceClass>({
  countsGenerations: true,
  check: ({ spec }) => [
    ...checkDeviceSelectors(spec.selectors, 'spec.selectors'),
    ...inShortList(spec.config, 'spec.config', maxDeviceItems, checkDeviceConfiguration),
    ...ifSet(spec.extendedResourceName, 'spec.extendedResourceName', (name, at) =>
      when(!isExtended(name), invalidValue(at, name, 'must be a valid extended resource name')),
    ),
  ],
});
