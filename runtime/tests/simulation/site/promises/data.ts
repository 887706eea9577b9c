/** The parts of promises 1 to 3 that need the cluster's objects. `models/database.ts` checks each write. */
import { stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { refIn, resources } from '../../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../../kubernetes/controllers/volumes/replicated-class.ts';
import { insist, withApi } from '../history/operator.ts';
import { checkRecords } from '../models/database.ts';
import { storedCopy } from '../models/drbd.ts';
import type { Files } from '../models/files.ts';
import { podsDirectory } from '../models/helper.ts';
import type { Machine, Site } from '../models/site.ts';
import { holdersOf } from '../models/volume-files.ts';

const claimRef = { ...resources.persistentVolumeClaims, namespace: 'default', name: 'data' };

export function watchData(site: Site): void {
  if (site.plan.layout === 'server' && site.plan.versions.length > 0) watchWebVersion(site);
  if (site.plan.faults.includes('lostAgent')) void site.every(2, () => markDeposed(site));
}

/**
 * Old web servers may outlast a migration through the network, as in any rolling update. But once the site
 * has replaced their template, it must not bring it back.
 */
function watchWebVersion(site: Site): void {
  const { application, journal } = site;
  const ref = { ...resources.deployments, namespace: 'default', name: 'web' };
  let newest = 1;
  void site.every(3, async () => {
    if (application.remoteSchema === 1) return;
    const web = await withApi(site, (api) => api.get(ref)).catch(() => null);
    // A claim can go back to its snapshot.
    const claim = site.plan.claim && (await withApi(site, (api) => api.get(claimRef)).catch(() => null));
    const schema = site.plan.claim ? claim && filesOf(site, claim)?.schema : application.remoteSchema;
    if (web === null || !schema) return;
    const version = Number(web.spec?.template.spec?.containers[0]?.image?.split(':')[1]);
    if (version < schema && schema <= newest)
      journal.fail(
        '3: no older program gets the data',
        `the site goes back to web:${version} after migration ${schema}`,
      );
    if (version >= schema) newest = version;
  });
}

/** Without its agent, a machine cannot get a volume back that it has lost. */
async function markDeposed(site: Site): Promise<void> {
  for (const machine of site.machines.filter(({ agentOutages }) => agentOutages > 0))
    for (const container of machine.containers.values()) {
      const ref = refIn(resources.persistentVolumes, { name: container.volume ?? '' });
      const volume = container.volume && (await withApi(site, (api) => api.get(ref)).catch(() => null));
      const record = volume ? recordOf(volume) : null;
      if (record && record.writer !== machine.name && machine.agentOutages > 0) container.isDeposed = true;
    }
}

/** Finds the acknowledged records in the claim's volume, even if a stopped release leaves it unused. */
export async function checkClaim(site: Site): Promise<void> {
  if (site.plan.claim === null) return;
  const files = filesOf(site, await insist(site, () => withApi(site, (api) => api.get(claimRef))));
  if (files === undefined) site.journal.fail('1: acknowledged writes survive', 'no machine has the claim');
  else checkRecords(site, 'the last look at the claim', files);
}

function filesOf(site: Site, claim: unknown): Files | undefined {
  const name = stringAt(claim, 'spec', 'volumeName');
  const holdersOn = (machine: Machine) => [
    ...holdersOf(machine, `${podsDirectory}/claims/${name}`),
    ...storedCopy(machine, `${podsDirectory}/replicas/${name}`),
  ];
  const [newest] = site.machines.flatMap(holdersOn).sort((a, b) => b.files.changes - a.files.changes);
  return newest?.files;
}
