/** Keeps the site's loaded images, and shares pulled layers between nodes. It is always on. */
import type { ComponentContext, RunningComponent } from '../component.ts';
import { imageMethods } from './methods.ts';
import { servePeers } from './peers/serve-peers.ts';
import { siteSource } from './pulls/site-source.ts';
import { type ImageSite, openSite } from './site.ts';
import { Spares } from './spares/run-spares.ts';
import { Copies } from './store/keep-copies.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly images: RunningComponent & { readonly site: ImageSite };
  }
}

export async function start(context: ComponentContext): Promise<RunningComponent & { site: ImageSite }> {
  const { node } = await context.use('containers');
  const site = openSite(context);
  const copies = new Copies(site);
  // The source stays while this component restarts, or pods would pull the names of loaded images.
  node?.useSiteSource(siteSource(site));
  void copies.run();
  return {
    site,
    lead: (term) => void new Spares(site, term).run(),
    methods: imageMethods(site),
    calls: servePeers(site),
    warnings: () => copies.warnings(),
  };
}
