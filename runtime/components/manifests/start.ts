/** Starts the component that keeps the manifests of the image and of other sources applied. */

import { headed, type Problem, problemOf } from '../../base/problems/problem.ts';
import { sourcesSetIn } from '../../config/manifests-schema.ts';
import { readImageFactsIfValid } from '../../machine/updates/device.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { awaitFirstStart } from '../first-start.ts';
import { awaitOffers } from '../volumes/disks/await-offers.ts';
import { openManifests } from './open-manifests.ts';
import { fetchOnThread } from './read/fetch/fetch-on-thread.ts';
import { openTrialSites } from './trial/trial-site.ts';

export function start(context: ComponentContext): RunningComponent {
  const { config, startThread } = context;
  const sites = openTrialSites(context);
  const { lead, problems, methods } = openManifests({
    ...context,
    siteOf: sites.of,
    snapshots: sites.snapshots,
    clusterName: () => config().cluster.name,
    isImage: readImageFactsIfValid() !== null,
    sources: config().base.manifests.sources,
    clusterSources: () => sourcesSetIn(config().settings),
    fetchSource: fetchOnThread(() => startThread('manifests')),
  });
  let waiting: readonly Problem[] = [];
  const warn = (sentences: readonly string[]): void => {
    waiting =
      sentences.length > 0
        ? [
            problemOf('ReleaseWaiting', 'Manifests image', {
              ...headed(sentences.join(' ')),
              command: 'trivet volumes',
            }),
          ]
        : [];
  };
  return {
    lead: (term, tracked) =>
      void awaitFirstStart(context, term.signal)
        .then(() => awaitOffers(context, term, warn))
        .then(() => term.signal.aborted || lead(term, tracked)),
    methods,
    problems: () => [...waiting, ...sites.problems()],
    clusterProblems: problems,
  };
}
