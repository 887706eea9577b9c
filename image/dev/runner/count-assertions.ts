/** Counts the assertions in TAP (version 14): the test points that contain no other test points. */

export interface Counts {
  passed: number;
  failed: number;
  skipped: number;
}

export function countAssertions(output: string): Counts {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const { outcome } of listAssertions(output)) counts[outcome] += 1;
  return counts;
}

export function* listAssertions(output: string): Generator<{ outcome: keyof Counts; name: string }> {
  const points = withoutDiagnostics(output).matchAll(/^( *)(not )?ok\b(.*)$/gm);
  let lastDepth = 0;
  for (const [, indentation = '', not, description = ''] of points) {
    // A parent follows its children.
    const isParent = indentation.length < lastDepth;
    lastDepth = indentation.length;
    if (isParent) continue;
    const name = description.replace(/^ \d+ - /, '');
    if (/ # (skip|todo)\b/i.test(description)) yield { outcome: 'skipped', name };
    else yield { outcome: not === undefined ? 'passed' : 'failed', name };
  }
}

/** Returns each reason once, also that of a file which skips all its tests. */
export function skipReasons(output: string): string[] {
  const skips = withoutDiagnostics(output).matchAll(
    /^ *(?:(?:not )?ok\b.*|1\.\.0) # (?:skip|todo)\b ?(.*)$/gim,
  );
  return [...new Set([...skips].map(([, reason]) => reason || 'no reason is given'))];
}

/** Diagnostics can contain lines that look like test points. */
function withoutDiagnostics(output: string): string {
  return output.replace(/^( +)---\n[\s\S]*?^\1\.\.\.$/gm, '');
}
