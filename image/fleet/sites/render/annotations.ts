/** The annotations with which an object of a fleet's folders asks for a step of the rendering. Pure. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';

const choices = {
  'trivet/values': ['true', 'false'],
  'trivet/patch': ['merge', 'delete'],
} as const;

/** Returns undefined if the object lacks the annotation. @throws BuildError */
export function choiceOf<Name extends keyof typeof choices>(
  { object, placeOf }: ParsedManifest,
  name: Name,
): (typeof choices)[Name][number] | undefined {
  const value = objectAt(object, 'metadata', 'annotations')[name];
  const choice = choices[name].find((one) => one === value);
  if (choice === value) return choice;
  throw new BuildError(
    'recipe',
    `${placeOf(['metadata', 'annotations', name])}: ${name} must be "${choices[name].join('" or "')}", in quotes.`,
  );
}
