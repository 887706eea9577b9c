/** Refuses new `externalIPs`. (plugin/pkg/admission/network/denyserviceexternalips) */
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isOf, objectOf, oldOf, type Plugin, refuse } from './plugin.ts';

export function denyServiceExternalIPs(isEnabled: () => boolean | undefined): Plugin {
  return {
    validate: async (asked) => {
      if (!isOf(asked, 'services') || !isEnabled()) return;
      const before = new Set(oldOf<Service | null>(asked)?.spec?.externalIPs);
      if (objectOf<Service | null>(asked)?.spec?.externalIPs?.some((address) => !before.has(address)))
        throw refuse(asked, 'Use of external IPs is denied by admission control');
    },
  };
}
