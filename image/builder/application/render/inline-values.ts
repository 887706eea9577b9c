/**
 * Reads values that stand in the recipe itself. Recipes are YAML 1.2, where `no` is text and `0440` is
 * decimal, but Helm reads YAML 1.1. A password or variable must keep the first meaning. So Helm's meaning
 * counts only where the chart expects a switch or a number. Pure.
 */

import type { ReadDocument } from '../../../../runtime/components/manifests/read/parse/read-document.ts';
import { valueAt } from '../../../../runtime/config/yaml-faults.ts';
import { type Difference, differences } from '../differences.ts';

/**
 * @param asHelm the same lines, read like a values file
 * @param defaults the chart's own values
 */
export function interpretValues(
  values: object,
  asHelm: ReadDocument,
  defaults: unknown,
): { readonly value: unknown; readonly warnings: readonly string[] } {
  // Unlike a structured clone, this copy separates the uses of one YAML anchor.
  const value: unknown = JSON.parse(JSON.stringify(values));
  const warnings: string[] = [];
  for (const difference of differences(values, asHelm.value)) {
    const { path, first, second } = difference;
    if (first === undefined || !['boolean', 'number'].includes(typeof second)) continue;
    const followsHelm = isExpected(difference, valueAt(defaults, path));
    if (followsHelm) Reflect.set(valueAt(value, path.slice(0, -1)) as object, path.at(-1)!, second);
    warnings.push(
      `values.${path.join('.')} in line ${asHelm.lineOf(path)} ${explain(difference, followsHelm)}`,
    );
  }
  return { value, warnings };
}

function isExpected({ path, second }: Difference, usual: unknown): boolean {
  if (usual !== undefined && usual !== null) return typeof usual === typeof second;
  // The chart's values lack those of its subcharts, and the items of lists.
  const names = typeof second === 'boolean' ? /^(enabled?|create|readOnly)$/ : /^(mode|defaultMode)$/;
  return names.test(path.at(-1) ?? '');
}

/** Never quotes a number, which may be a password. */
function explain({ first, second }: Difference, followsHelm: boolean): string {
  const isSwitch = typeof second === 'boolean';
  const [ofRecipe, number] =
    typeof first === 'string' ? ['text', 'a number'] : ['a decimal number', 'an octal number'];
  const ofHelm = isSwitch ? second : number;
  const meaning = followsHelm
    ? `is read as ${ofHelm}, as in a values file`
    : `is read as ${ofRecipe}, but a values file would give ${ofHelm}`;
  return `${meaning}: write ${isSwitch ? second : 'plain digits or 0o for octal'}, or put text in quotes.`;
}
