/** The declarations of all components. The addons are in the order of the help. */

import { alerts } from './alerts/declaration.ts';
import { autoscaler } from './autoscaler/declaration.ts';
import { backup } from './backup/addon/declaration.ts';
import { volumeBackups } from './backup/declaration.ts';
import { certificates } from './certificates/declaration.ts';
import { clusterAddress } from './cluster-address/declaration.ts';
import { contacts } from './contacts/declaration.ts';
import { containers } from './containers/declaration.ts';
import { dashboard } from './dashboard/declaration.ts';
import type { Declaration } from './declaration.ts';
import { deletedPods } from './deleted-pods/declaration.ts';
import { devices } from './devices/declaration.ts';
import { firewall } from './firewall/declaration.ts';
import { fleet } from './fleet/declaration.ts';
import { forwarding } from './forwarding/declaration.ts';
import { images } from './images/declaration.ts';
import { ingress } from './ingress/declaration.ts';
import { loadBalancer } from './load-balancer/declaration.ts';
import { localNames } from './local-names/declaration.ts';
import { manifests } from './manifests/declaration.ts';
import { monitoring } from './monitoring/declaration.ts';
import { network } from './network/declaration.ts';
import { power } from './power/declaration.ts';
import { problems } from './problems/declaration.ts';
import { registry } from './registry/declaration.ts';
import { remoteAccess } from './remote-access/declaration.ts';
import { retirement } from './retirement/declaration.ts';
import { rollout } from './rollout/declaration.ts';
import { scheduler } from './scheduler/declaration.ts';
import { slots } from './slots/declaration.ts';
import { storage } from './storage/declaration.ts';
import { defaultClass } from './storage/default-class/declaration.ts';
import { replicatedVolumes } from './storage/node/declaration.ts';
import { summary } from './summary/declaration.ts';
import { statusPage } from './summary/page/declaration.ts';
import { uplink } from './uplink/declaration.ts';
import { volumes } from './volumes/declaration.ts';
import { witness } from './witness/declaration.ts';

const all = [
  forwarding,
  containers,
  images,
  contacts,
  scheduler,
  rollout,
  manifests,
  volumes,
  volumeBackups,
  problems,
  summary,
  deletedPods,
  devices,
  power,
  slots,
  firewall,
  uplink,
  network,
  witness,
  retirement,
  autoscaler,
  clusterAddress,
  localNames,
  defaultClass,
  replicatedVolumes,
  loadBalancer,
  ingress,
  certificates,
  monitoring,
  alerts,
  dashboard,
  statusPage,
  storage,
  backup,
  registry,
  fleet,
  remoteAccess,
];

export const declarations: readonly Declaration[] = all;

/** The declarations with their literal values, from which settings and codes get their types. */
export type DeclaredAddon = Extract<(typeof all)[number], { settings: unknown }>;
export type ProblemCodeOfComponent = KeysOf<Extract<(typeof all)[number], { problems: unknown }>['problems']>;

type KeysOf<Union> = Union extends unknown ? keyof Union : never;
