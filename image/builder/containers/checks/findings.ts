/** Decides which faults of a container image stop a build. */
import { BuildError } from '../../../base/build-error.ts';
import type { RecipeImage } from '../../recipe/images-schema.ts';

export interface Finding {
  /** The fault and its remedy, without a full stop. */
  readonly text: string;
  /** Whether the image's own command is certain to fail. */
  readonly isFatal: boolean;
}

/** @throws BuildError `recipe` for fatal findings, and with `strict` for all findings */
export function reportFindings(
  { name, isStrict = false }: RecipeImage,
  findings: readonly Finding[],
  warn: (text: string) => void,
): void {
  const lineOf = ({ text }: Finding): string => `image ${name}: ${text}`;
  const stops = ({ isFatal }: Finding): boolean => isStrict || isFatal;
  for (const line of new Set(findings.filter((one) => !stops(one)).map(lineOf))) warn(line);
  const lines = [...new Set(findings.filter(stops).map((one) => `${lineOf(one)}.`))];
  if (lines.length === 0) return;
  if (!findings.some(({ isFatal }) => isFatal))
    lines.push('With "strict: false", these faults are only warnings.');
  throw new BuildError('recipe', lines.join('\n'));
}
