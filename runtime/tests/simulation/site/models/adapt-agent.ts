/** All changes to the real agent, other than the modules that `bundle.ts` replaces. */
import 'reflect-metadata';
import { cryptoProvider } from '@peculiar/x509';
import { ClusterClock } from '../../../../cluster/cluster-clock.ts';
import type { Component, ComponentModule, RunningComponent } from '../../../../components/component.ts';
import type { ReleaseSnapshots } from '../../../../components/release-snapshots.ts';
import { components } from '../../../../components/runner/components.ts';
import { webcrypto } from '../host/async-crypto.ts';
import { thisMachine } from './site.ts';

/** These need containerd, nftables, real partitions or real statistics. */
const leftOut = ['forwarding', 'images', 'slots', 'autoscaler'];
const adapters: Readonly<Record<string, (module: ComponentModule) => ComponentModule>> = {
  rollout: withPace,
  manifests: withPace,
  'volume-backups': holdingPace,
};
/** A copy that takes longer is stuck, and the trial's limits may end it. */
const maxCopySeconds = 90;

export function adaptAgent(): void {
  cryptoProvider.set(webcrypto as never);
  const kept = components
    .filter(({ name }) => !leftOut.includes(name))
    .map((one) => {
      const adapt = adapters[one.name];
      return adapt ? { ...one, load: () => one.load().then(adapt) } : one;
    });
  (components as Component[]).splice(0, components.length, ...kept);
  const { hear } = ClusterClock.prototype;
  ClusterClock.prototype.hear = function (seconds) {
    thisMachine().site.emit('heardTime', seconds);
    hear.call(this, seconds);
  };
}

/** Copies need the clock of the controllers, so the trial that waits for them must not skip ahead. */
function holdingPace(module: ComponentModule): ComponentModule {
  return {
    ...module,
    start: async (context) => {
      const { pace } = thisMachine().site;
      const running = (await module.start(context)) as RunningComponent & ReleaseSnapshots;
      const names = ['takeSnapshots', 'beginSnapshots', 'finishSnapshots', 'fingerprint'] as const;
      const held = names.map((name) => {
        const work = running[name] as (...values: unknown[]) => Promise<unknown>;
        return [name, (...values: unknown[]) => work(...values).finally(pace.hold(maxCopySeconds))];
      });
      return { ...running, ...Object.fromEntries(held) };
    },
  };
}

/** Gives a component the clock of `Pace`. */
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
