/** The agent's side of a trial, for tests without an agent. The site's health is that of its workloads. */

import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { signLasting } from '../../certificates/lasting-certificate.ts';
import { applicationProblems } from '../../problems/application-problems.ts';
import { followWorkloads } from '../../problems/follow-workloads.ts';
import type { TrialSite } from '../trial/trial-site.ts';

export const noSnapshots = () => Promise.reject(new Error('This site copies no PVCs.'));

export function testSite(term: ControllerContext, changes: Partial<TrialSite> = {}): TrialSite {
  const workloads = followWorkloads(term);
  return {
    clusterId: () => 'one',
    health: async () => {
      const all = workloads();
      return all && applicationProblems(all);
    },
    windows: () => ({ windows: [], timeZone: 'UTC' }),
    absent: async () => [],
    awaitedImages: async () => [],
    backUp: () => Promise.reject(new Error('"backup" is not enabled.')),
    snapshots: noSnapshots,
    recordContacts: async () => {},
    guardsData: async () => true,
    // Only the simulated program that crashes is known to talk to nobody.
    contactsOf: async ({ spec }) =>
      spec?.containers[0]?.image?.startsWith('crash:') ? { wasCalled: false, called: [] } : null,
    isOnline: () => true,
    check: async () => [],
    show: () => {},
    sign: signLasting,
    lastLines: async (pods) => pods.map((pod) => `log of ${pod.spec?.containers?.[0]?.image}`).join('\n'),
    ...changes,
  };
}
