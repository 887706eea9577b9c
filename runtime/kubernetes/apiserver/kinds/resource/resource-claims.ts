/** Claims for devices, and their templates. (pkg/apis/resource) Pure. */
import type {
  ResourceClaim,
  ResourceClaimTemplate,
} from '../../../api/schemas/generated/types/api-resource-v1.ts';
import { forbiddenField } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkUnchanged, when } from '../meta/field-checks.ts';
import { checkAnnotations, checkLabels } from '../meta/label-selector.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { keepMetadata } from '../metadata-updates.ts';
import { checkDeviceClaimStatus, withoutFreedDevices } from './claim-status.ts';
import { checkDeviceClaim, setDeviceClaimDefaults } from './device-requests.ts';

export const resourceClaims = kindStrategy<ResourceClaim>({
  hasStatus: true,
  resets: { '': ['status'], status: ['metadata', 'spec'] },
  setDefaults: (claim) => ({ ...claim, spec: setDeviceClaimDefaults(claim.spec) }),
  prepareStatusUpdate: (next, old) => keepMetadata(withoutFreedDevices(next, old), old),
  checkCreate: ({ spec }) => checkDeviceClaim(spec, 'spec.devices'),
  checkUpdate: (next, old) => checkUnchanged(next.spec, old.spec, 'spec'),
  checkStatusUpdate: checkDeviceClaimStatus,
});

export const resourceClaimTemplates = kindStrategy<ResourceClaimTemplate>({
  setDefaults: (template) => ({
    ...template,
    spec: withChanged(template.spec, { spec: setDeviceClaimDefaults }),
  }),
  checkCreate: ({ spec }) => {
    const { labels = {}, annotations = {}, ...others } = spec.metadata ?? {};
    return [
      ...checkAnnotations(annotations, 'spec.metadata.annotations'),
      ...checkLabels(labels, 'spec.metadata.labels'),
      ...Object.entries(others).flatMap(([name, value]) =>
        when(value !== null, forbiddenField(`spec.metadata.${name}`, 'cannot be set')),
      ),
      ...checkDeviceClaim(spec.spec, 'spec.spec.devices'),
    ];
  },
  checkUpdate: (next, old) => checkUnchanged(next.spec, old.spec, 'spec'),
});
