/** All components of the agent. The code of each is loaded when it is first enabled. */

import { existsSync } from '../base/host/files.ts';
import type { AddonName } from '../config/addons/list.ts';
import { uplinkPrograms } from '../config/machine/uplink-files.ts';
import { installPaths } from '../machine/install/paths.ts';
import type { Component } from './component.ts';
import { isAddonEnabled } from './needs.ts';
import { hasCopies } from './storage/node/folders.ts';

export const components: readonly Component[] = [
  { name: 'forwarding', load: () => import('./forwarding/start.ts') },
  { name: 'containers', load: () => import('./containers/start.ts') },
  {
    name: 'images',
    lease: 'workloads',
    methods: [
      'images.begin',
      'images.piece',
      'images.commit',
      'images.publish',
      'images.list',
      'images.remove',
      'images.keepBefore',
    ],
    earlyMethods: ['images.list', 'images.keepBefore'],
    load: () => import('./images/start.ts'),
  },
  { name: 'contacts', runsOnWitness: false, load: () => import('./contacts/start.ts') },
  { name: 'scheduler', runsOnWitness: false, lease: 'workloads', load: () => import('./scheduler/start.ts') },
  {
    name: 'rollout',
    lease: 'workloads',
    methods: ['update.rollout', 'update.restart', 'update.begin', 'update.piece', 'update.offer'],
    load: () => import('./rollout/start.ts'),
  },
  {
    name: 'manifests',
    lease: 'workloads',
    methods: ['update.release'],
    load: () => import('./manifests/start.ts'),
  },
  {
    name: 'volumes',
    methods: [
      'volumes.list',
      'volumes.stored',
      'volumes.bringBack',
      'volumes.erase',
      'disks.unused',
      'disks.erase',
      'disks.unlock',
    ],
    earlyMethods: ['volumes.list', 'volumes.stored', 'disks.unused', 'disks.erase', 'disks.unlock'],
    load: () => import('./volumes/start.ts'),
  },
  {
    name: 'volume-backups',
    lease: 'workloads',
    methods: [
      'backup.volumes',
      'backup.answer',
      'restore.claim',
      'restore.claimFacts',
      'restore.claimFrom',
      'restore.namespace',
      'volumes.takeOver',
      'volumes.move',
      'volumes.snapshot',
      'volumes.revert',
    ],
    load: () => import('./backup/start.ts'),
  },
  {
    ...addon('backup'),
    methods: [
      'backups.list',
      'backups.show',
      'backups.status',
      'backups.run',
      'backups.check',
      'backups.delete',
      'backups.takeOver',
      'backups.restoreClaim',
    ],
    load: () => import('./backup/addon/start.ts'),
  },
  {
    name: 'problems',
    lease: 'workloads',
    methods: ['status.singlePoints'],
    load: () => import('./problems/start.ts'),
  },
  {
    name: 'deleted-pods',
    methods: ['deletedPods.list', 'deletedPods.read'],
    earlyMethods: ['deletedPods.list', 'deletedPods.read'],
    load: () => import('./deleted-pods/start.ts'),
  },
  {
    name: 'devices',
    lease: 'workloads',
    methods: ['devices.list'],
    earlyMethods: ['devices.list'],
    load: () => import('./devices/start.ts'),
  },
  {
    name: 'power',
    methods: ['site.shutdown', 'pods.stop'],
    earlyMethods: ['site.shutdown', 'pods.stop'],
    load: () => import('./power/start.ts'),
  },
  { name: 'slots', load: () => import('./slots/start.ts') },
  {
    name: 'firewall',
    runsOnWitness: true,
    isEnabled: () => existsSync(installPaths.record),
    load: () => import('./firewall/start.ts'),
  },
  {
    name: 'uplink',
    runsOnWitness: true,
    isEnabled: () => existsSync(uplinkPrograms.unit),
    load: () => import('./uplink/start.ts'),
  },
  {
    name: 'witness',
    runsOnWitness: true,
    isEnabled: ({ node }) => node.witness === true,
    load: () => import('./witness/start.ts'),
  },
  {
    name: 'retirement',
    lease: 'workloads',
    methods: ['node.evacuate'],
    load: () => import('./retirement/start.ts'),
  },
  { name: 'autoscaler', runsOnWitness: false, load: () => import('./autoscaler/start.ts') },
  {
    name: 'cluster-address',
    isEnabled: ({ cluster }) => cluster.address !== undefined,
    load: () => import('./cluster-address/start.ts'),
  },
  {
    ...addon('load-balancer'),
    load: () => import('./load-balancer/start.ts'),
  },
  {
    ...addon('certificates'),
    methods: ['certificates.ca'],
    load: () => import('./certificates/start.ts'),
  },
  {
    name: 'local-names',
    isEnabled: ({ addons, cluster }) => addons.ingress?.enabled === true || cluster.address !== undefined,
    load: () => import('./local-names/start.ts'),
  },
  {
    ...addon('ingress'),
    load: () => import('./ingress/start.ts'),
  },
  { name: 'default-class', lease: 'workloads', load: () => import('./storage/default-class/start.ts') },
  {
    name: 'replicated-volumes',
    isEnabled: ({ addons, dataDirectory }) => addons.storage?.enabled === true || hasCopies(dataDirectory),
    load: () => import('./storage/start-volumes.ts'),
  },
  {
    ...addon('storage'),
    methods: ['volumes.accept', 'volumes.compare'],
    load: () => import('./storage/start.ts'),
  },
  {
    ...addon('monitoring'),
    // Without containers, it only labels the Node, so that the other nodes collect its metrics.
    runsOnWitness: true,
    methods: ['monitoring.grafana'],
    load: () => import('./monitoring/start.ts'),
  },
  {
    ...addon('alerts'),
    methods: ['alerts.list', 'alerts.test'],
    load: () => import('./alerts/start.ts'),
  },
  {
    ...addon('dashboard'),
    methods: ['dashboard.links', 'certificates.ca'],
    earlyMethods: ['dashboard.links'],
    load: () => import('./dashboard/start.ts'),
  },
  {
    ...addon('registry'),
    methods: ['certificates.ca'],
    load: () => import('./registry/start.ts'),
  },
  {
    ...addon('fleet'),
    load: () => import('./fleet/start.ts'),
  },
  {
    ...addon('remote-access'),
    methods: ['remote-access.status', 'remote-access.open', 'remote-access.close'],
    earlyMethods: ['remote-access.status', 'remote-access.open', 'remote-access.close'],
    load: () => import('./remote-access/start.ts'),
  },
];

function addon(name: AddonName): Pick<Component, 'name' | 'isEnabled'> {
  return { name, isEnabled: ({ addons }) => isAddonEnabled(addons, name) };
}
