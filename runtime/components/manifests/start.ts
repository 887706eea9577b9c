/** Starts the component that keeps the manifests of the image and of other sources applied. */
import { sourcesSetIn } from '../../config/manifests-schema.ts';
import { readImageFactsIfValid } from '../../machine/updates/device.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { fetchOnThread } from './fetch-on-thread.ts';
import { openManifests } from './open-manifests.ts';

export function start({ config, server, startThread, clock, log }: ComponentContext): RunningComponent {
  const { lead, warnings, stop } = openManifests({
    server,
    clock,
    log,
    isImage: readImageFactsIfValid() !== null,
    sources: config().base.manifests.sources,
    clusterSources: () => sourcesSetIn(config().settings),
    fetchSource: fetchOnThread(() => startThread('manifests')),
  });
  return { lead, stop, clusterWarnings: warnings };
}
