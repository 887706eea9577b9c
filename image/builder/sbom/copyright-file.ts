/**
 * Reads the licences in Debian's machine-readable copyright files (copyright-format 1.0) as SPDX expressions.
 */

/** SPDX's names of the licences without a rule, by Debian's short names in lower case. */
const names: Readonly<Record<string, string>> = {
  'apache-2.0': 'Apache-2.0',
  'artistic-2.0': 'Artistic-2.0',
  artistic: 'Artistic-1.0',
  isc: 'ISC',
  'bsd-2-clause': 'BSD-2-Clause',
  'bsd-3-clause': 'BSD-3-Clause',
  'bsd-4-clause': 'BSD-4-Clause',
  'bsd-2': 'BSD-2-Clause',
  'bsd-3': 'BSD-3-Clause',
  'bsd-4': 'BSD-4-Clause',
  '0bsd': '0BSD',
  expat: 'MIT',
  mit: 'MIT',
  zlib: 'Zlib',
  'cc0-1.0': 'CC0-1.0',
  cc0: 'CC0-1.0',
  'mpl-2.0': 'MPL-2.0',
  'cc-by-3.0': 'CC-BY-3.0',
  'cc-by-sa-3.0': 'CC-BY-SA-3.0',
  'cc-by-sa-4.0': 'CC-BY-SA-4.0',
  'mit-0': 'MIT-0',
  unlicense: 'Unlicense',
  'bsl-1.0': 'BSL-1.0',
  x11: 'X11',
  'mpl-1.1': 'MPL-1.1',
};

/** The prefix of names for licences that SPDX does not have. */
export const ownReferencePrefix = 'LicenseRef-debian-';

/** @returns null if the file is free-form text or names no licence. */
export function licenseOfCopyright(text: string): string | null {
  if (!/^Format(-Specification)?: \S*copyright-format/m.test(text.slice(0, 500))) return null;
  const found = new Set<string>();
  for (const paragraph of text.split(/\n\s*\n/)) {
    if (!/^Files:/m.test(paragraph)) continue;
    const license = /^License:[ \t]*(\S.*)$/m.exec(paragraph)?.[1];
    if (license === undefined) continue;
    const expression = toExpression(license.trim());
    // Split a plain list of licences, so that each occurs only once in the result.
    const parts =
      expression.includes('(') || expression.includes(' OR ') ? [expression] : expression.split(' AND ');
    for (const part of parts) found.add(part);
  }
  if (found.size === 0) return null;
  const parts = [...found].sort();
  return parts.map((part) => (parts.length > 1 && part.includes(' OR ') ? `(${part})` : part)).join(' AND ');
}

/**
 * Converts text such as `GPL-2+ or BSD-3-clause, and MIT`. Within a part between commas, "and" binds more
 * strongly than "or". The parts are joined from left to right, with OR if "or" follows the comma, and
 * otherwise with AND.
 */
function toExpression(license: string): string {
  const [first = '', ...others] = license.split(/\s*,\s+/);
  let operator = '';
  let parts = [toAlternatives(first)];
  for (const other of others) {
    const joined = /^or\s/i.test(other) ? ' OR ' : ' AND ';
    if (operator !== '' && joined !== operator) parts = [join(parts, operator)];
    operator = joined;
    parts.push(toAlternatives(other.replace(/^(?:and|or)\s+/i, '')));
  }
  return join(parts, operator);
}

function toAlternatives(text: string): string {
  const alternatives = text.split(/\s+(?:or|\|)\s+/i);
  return join(
    alternatives.map((part) => join(part.split(/\s+(?:and|&)\s+/i).map(toIdentifier), ' AND ')),
    ' OR ',
  );
}

/** Joins the expressions without repetitions. An expression with several parts gets parentheses. */
function join(expressions: readonly string[], operator: string): string {
  const parts = [...new Set(expressions)];
  return parts
    .map((part) => (parts.length > 1 && / (OR|AND) /.test(part) ? `(${part})` : part))
    .join(operator);
}

function toIdentifier(name: string): string {
  // The names of these families follow a rule: `GPL-2+` becomes `GPL-2.0-or-later`.
  const [, family = '', version = '', later = ''] =
    /^(A?GPL|LGPL|GFDL)-(\d(?:\.\d)?)(?:\.0)?(\+|-or-later|-only)?$/i.exec(name) ?? [];
  if (family !== '') {
    const full = version.includes('.') ? version : `${version}.0`;
    return `${family.toUpperCase()}-${full}-${/^(\+|-or-later)$/i.test(later) ? 'or-later' : 'only'}`;
  }
  return (
    names[name.toLowerCase()] ??
    ownReferencePrefix + name.replace(/[^A-Za-z0-9.-]+/g, '-').replace(/^-|-$/g, '')
  );
}
