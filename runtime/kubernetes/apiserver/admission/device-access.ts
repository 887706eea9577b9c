/** Allows claims with `adminAccess` to devices only in namespaces with a label. (pkg/registry/resource) */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { booleanAt, listAt } from '../../api/objects/read-path.ts';
import { invalid } from '../../api/status.ts';
import { forbiddenField } from '../kinds/field-errors.ts';
import type { Plugin } from './plugin.ts';
import type { Reads } from './reads.ts';

const label = 'resource.kubernetes.io/admin-access';

export function deviceAdminAccess(reads: Reads): Plugin {
  return {
    validate: async ({ resource, namespace, name, object, old }) => {
      if (resource.group !== 'resource.k8s.io') return;
      const granted = adminFields(old);
      const field = adminFields(object).find((one) => !granted.includes(one));
      if (field === undefined) return;
      if ((await reads.get('namespaces', '', namespace))?.metadata.labels?.[label] === 'true') return;
      const why = `admin access to devices requires the \`${label}: true\` label on the containing namespace`;
      throw invalid(resource, name, [forbiddenField(field, why)]);
    },
  };
}

function adminFields(object: ApiObject | null): readonly string[] {
  return ['spec.devices.requests', 'spec.spec.devices.requests', 'status.allocation.devices.results'].flatMap(
    (list) =>
      listAt(object, ...list.split('.')).flatMap((one, index) =>
        booleanAt(one, 'exactly', 'adminAccess') || booleanAt(one, 'adminAccess')
          ? `${list}[${index}].adminAccess`
          : [],
      ),
  );
}
