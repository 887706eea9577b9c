/** Keeps the site's loaded images and those of other versions, and shares pulled layers. It is always on. */

import type { ComponentContext, RunningComponent } from '../component.ts';
import { imageMethods } from './answer-methods.ts';
import { servePeers } from './peers/serve-peers.ts';
import { siteSource } from './pulls/site-source.ts';
import { type ImageSite, openSite } from './site.ts';
import { Spares } from './spares/run-spares.ts';
import { Copies } from './store/keep-copies.ts';
import { systemCalls } from './system/requests.ts';
import { runSharing } from './system/run-sharing.ts';
import { SystemImages } from './system/system-images.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly images: RunningComponent & { readonly site: ImageSite };
  }
}

export async function start(context: ComponentContext): Promise<RunningComponent & { site: ImageSite }> {
  const { node } = await context.use('containers');
  const site = openSite(context);
  const system = new SystemImages(site);
  const copies = new Copies(site, (copy) => system.lacks(copy));
  // The source stays while this component restarts, or pods would pull the names of loaded images.
  node?.useSiteSource(siteSource(site, system));
  void copies.run();
  return {
    site,
    lead: (term) => {
      void new Spares(site, term).run();
      void runSharing(site, term);
    },
    methods: imageMethods(site, system),
    calls: { ...servePeers(site), ...systemCalls(system) },
    problems: () => [...copies.problems(), ...system.problems()],
  };
}
