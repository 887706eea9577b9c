/** Turns the recipe's field `release` into an object of the manifests. */

import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isRules, readRules } from '../../../runtime/components/manifests/trial/read-rules.ts';
import { type ReleaseRules, rulesLabel } from '../../../runtime/config/release-schema.ts';
import { BuildError } from '../../base/build-error.ts';

/** @throws BuildError if the rules have no release, or if rules among the manifests are invalid */
export function withReleaseRules(
  found: readonly ParsedManifest[],
  release: ReleaseRules | undefined,
  file: string,
): readonly ParsedManifest[] {
  if (release !== undefined && found.length === 0)
    throw new BuildError(
      'recipe',
      `${file}: "release" is about the recipe’s manifests and charts, and there are none. Sources and fleets have their rules among their own manifests: see docs/releases.md.`,
    );
  const metadata = {
    name: 'trivet-release-rules',
    namespace: 'kube-system',
    labels: { [rulesLabel]: 'true' },
  };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { rules: JSON.stringify(release) } };
  const all = release === undefined ? found : [...found, { object, placeOf: () => `${file}, release` }];
  const { fault } = readRules(all.map((one) => one.object));
  if (fault !== null)
    throw new BuildError('recipe', `${all.find((one) => isRules(one.object))?.placeOf()}: ${fault}`);
  return all;
}
