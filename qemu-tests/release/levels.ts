/**
 * Decides which checks each release needs, and which run in rotation. A new check is in the gate. This file
 * does not count for the hash of the code, so a check that has failed with that code stays in the gate.
 */
import type { Check } from './checks.ts';
import { replacements } from './replacements.ts';

/** The ends of the names of long test files, without `.long.test.ts`. */
const rotatingFiles = {
  soakAndScale: [
    'long-lived',
    'at-rest',
    'small-disk',
    'busy-hour',
    'operator-steps',
    'up/restarts',
    'kubectl-failover',
    'load-memory',
    'many-connections',
    'thousand-sites',
    'floating-cuts',
    'snapshot-cuts',
    'postgres',
  ],
  testsOfTests: ['old-faults', 'volumes/mutations', 'replacements'],
  otherHostsAndTargets: [
    'any-linux',
    'npm-versions',
    'debootstrap',
    'one-machine/local-cluster',
    'disk-formats',
    'installer-arm64',
    'hosts/arm64',
    'hosts/other-systems',
    'hosts/firewalld',
    'one-machine/raspberry-pi-5',
  ],
  // The gate opens the stored data of all released versions, and updates a site from the previous one.
  releasedVersions: [
    'manifests-released',
    'waves-released',
    'outdated-member',
    'scenarios/self-update',
    'from-release',
    'one-machine/refused-update',
    'released-pc',
  ],
  // These need charts and programs that a person must build or fetch.
  otherProjects: ['scenarios/chart', 'csi-nfs'],
  // This builds and emulates a browser. The gate boots named devices in `scenarios/devices`.
  examples: ['one-machine/kiosk'],
  // The gate boots the same part of a machine in the check that each comment names.
  furtherCases: [
    'scenarios/update', // released-site
    'released-cluster', // released-site
    'scenarios/default-shop', // released-site
    'one-machine/update', // test:rollback
    'small-witness', // test:rollback
    'one-machine/fleet', // released-site
    'scenarios/power', // demo
    'one-machine/factory-reset', // data-partition
    'data-check', // data-partition
    'locked-disk', // new-card, encrypted-data
    'boot-online', // tutorial
    'one-machine/authorities', // tutorial
    'one-machine/compose', // tutorial
    'one-machine/screen', // tutorial
    'scenarios/application', // demo
    'scenarios/installed', // hosts/updates
    'torn-table', // data-partition
    'old-images', // one-machine/self-update
    'wrong-network', // one-machine/self-update
  ],
  // The simulated site finds mutations of their decisions, and `released-site` counts failed visits.
  simulated: ['interrupted-updates', 'releases-of-one', 'releases-of-three'],
  replaced: replacements.flatMap(({ scenarios }) => scenarios.map((name) => `scenarios/${name}`)),
};

export const rotatingEndings = Object.values(rotatingFiles)
  .flat()
  .map((name) => `/${name}.long.test.ts`);

export function isInGate({ name, isExhaustive }: Check): boolean {
  return !isExhaustive && !rotatingEndings.some((ending) => name.endsWith(ending));
}
