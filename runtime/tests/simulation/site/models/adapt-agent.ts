/** All changes to the real agent, other than the modules that `bundle.ts` replaces. */
import 'reflect-metadata';
import { cryptoProvider } from '@peculiar/x509';
import { ClusterClock } from '../../../../cluster/cluster-clock.ts';
import type { Component, ComponentModule } from '../../../../components/component.ts';
import { components } from '../../../../components/list.ts';
import { webcrypto } from '../host/async-crypto.ts';
import { thisMachine } from './site.ts';

/** These need containerd, restic, nftables, real partitions or real statistics. */
const leftOut = ['forwarding', 'images', 'volume-backups', 'slots', 'autoscaler'];
/** These get the clock of `Pace`. */
const paced = ['rollout', 'manifests'];

export function adaptAgent(): void {
  cryptoProvider.set(webcrypto as never);
  const kept = components
    .filter(({ name }) => !leftOut.includes(name))
    .map((one) => (paced.includes(one.name) ? { ...one, load: () => one.load().then(withPace) } : one));
  (components as Component[]).splice(0, components.length, ...kept);
  const { hear } = ClusterClock.prototype;
  ClusterClock.prototype.hear = function (seconds) {
    thisMachine().site.emit('heardTime', seconds);
    hear.call(this, seconds);
  };
}

function withPace(module: ComponentModule): ComponentModule {
  return {
    ...module,
    start: async (context) => {
      const { site, agent } = thisMachine();
      agent!.services = context;
      if (site.plan.versions.length === 0) return await module.start(context);
      const withClock = site.pace.clockGiver();
      const running = await module.start(withClock(context));
      return { ...running, lead: (term, server) => running.lead?.(withClock(term), server) };
    },
  };
}
