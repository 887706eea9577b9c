/**
 * Writes the table at the end of `docs/troubleshooting.md`, which has an entry for each code of a problem.
 */
import { catalogue, entryOf } from '../../runtime/base/problems/catalogue.ts';
import { formatTable } from './tables.ts';

const marker = '<!-- Generated from the catalogue of problems by `node image/dev/references.ts`. -->';

export function withProblemCodes(page: string): string {
  const rows = Object.keys(catalogue)
    .sort()
    .map((code) => {
      const { severity = 'warning', isHealth, delaySeconds, help } = entryOf(code);
      const traits = [severity, isHealth && 'health', delaySeconds && `after ${delaySeconds} s`];
      return [`\`${code}\``, traits.filter(Boolean).join(', '), help];
    });
  return `${page.split(marker)[0]}${marker}\n\n${formatTable([['Code', 'Counts as', 'Meaning and remedy'], ...rows])}`;
}
