/** Starts the component that keeps the manifests of the image and of other sources applied. */

import { sourcesSetIn } from '../../config/manifests-schema.ts';
import { readImageFactsIfValid } from '../../machine/updates/device.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { awaitOffers } from '../volumes/disks/await-offers.ts';
import { fetchOnThread } from './fetch-on-thread.ts';
import { openManifests } from './open-manifests.ts';
import { openTrialSites } from './trial/trial-site.ts';

export function start(context: ComponentContext): RunningComponent {
  const { config, server, startThread, clock, log } = context;
  const sites = openTrialSites(context);
  const { lead, problems, methods, stop } = openManifests({
    siteOf: sites.of,
    server,
    clock,
    log,
    isImage: readImageFactsIfValid() !== null,
    sources: config().base.manifests.sources,
    clusterSources: () => sourcesSetIn(config().settings),
    fetchSource: fetchOnThread(() => startThread('manifests')),
  });
  let waiting: readonly string[] = [];
  const warn = (sentences: readonly string[]): void => {
    waiting = sentences;
  };
  return {
    warnings: () => waiting,
    lead: (term, tracked) =>
      void awaitOffers(context, term, warn).then(() => term.signal.aborted || lead(term, tracked)),
    stop,
    methods,
    problems: sites.problems,
    clusterProblems: problems,
  };
}
