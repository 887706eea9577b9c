/**
 * Makes the file in which an image describes itself, `/usr/lib/trivet/image.json`
 * (runtime/machine/updates/formats.md, "How an image describes itself").
 */

import type { Signer } from '../signing/signer.ts';
import type { ImagePlan } from './plan.ts';

export function describeImage(
  plan: ImagePlan,
  keys: Pick<Signer, 'kind' | 'publicKeyPem' | 'updateKey' | 'updateRoot'>,
): string {
  const { name, version, architecture, target, updates } = plan;
  const description = {
    name,
    version,
    architecture: architecture.name,
    target: target.name,
    bootChain: target.bootChain,
    keys: keys.kind,
    publicKey: keys.publicKeyPem,
    updateKey: keys.updateKey,
    health: { seconds: updates.healthSeconds },
    ...(updates.source === null
      ? {}
      : { updateSource: updates.source, updateRoot: keys.updateRoot, updateChannel: updates.channel }),
  };
  return `${JSON.stringify(description, null, 2)}\n`;
}
