/** The rights of the addon `alerts` in the Kubernetes API. */

import { addonSettings } from '../../config/addons/list.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import { read, rule } from '../../kubernetes/apiserver/authorization/default-roles/role.ts';
import type { AddonRights } from '../component.ts';
import { secretsNamed } from '../runner/rights.ts';
import { secretNameIn, urlSettings } from './declaration.ts';

export function rights(config: LiveConfig): AddonRights {
  const settings = addonSettings(config, 'alerts');
  return {
    everywhere: [
      rule(read, '- apps batch', 'pods deployments statefulsets daemonsets cronjobs jobs'),
      rule('get', '-', 'nodes/proxy'),
    ],
    kubeSystem: [
      rule('get patch delete', '-', 'configmaps', 'trivet-alerts'),
      ...secretsNamed(...urlSettings.map((kind) => secretNameIn(settings[kind]))),
    ],
  };
}
