/**
 * Tests the kinds with the objects in `cases/*.jsonl`, which also contain the expected defaults, errors and
 * warnings. `testing/run-case.ts` describes the format.
 */
import { readdirSync, readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import {
  type Case,
  kindOf,
  reasonsOfNew,
  reasonsOfStatus,
  reasonsOfUpdate,
  type Subject,
  storedObject,
} from './testing/run-case.ts';
import { patched } from './testing/strategy-steps.ts';

const folder = new URL('cases/', import.meta.url);

for (const file of readdirSync(folder).sort()) {
  t.test(`the objects in cases/${file} get the expected defaults, errors and warnings`, async (t) => {
    const lines = readFileSync(new URL(file, folder), 'utf8').trimEnd().split('\n');
    let subject: Subject | null = null;
    for (const line of lines) {
      const read = JSON.parse(line) as Subject | Case;
      if ('of' in read) subject = read;
      else if (subject === null) t.fail(`${file}: its first line names no kind`);
      else checkCase(t, subject, read);
    }
  });
}

function checkCase(t: Test, subject: Subject, testCase: Case): void {
  const kind = kindOf(subject);
  const { with: patch, then, status, says, holds, warns } = testCase;
  const object = patched(subject.base, patch);
  const title = `${subject.of}: ${JSON.stringify({ with: patch, then, status })}`;
  if (then !== undefined) t.same(reasonsOfUpdate(kind, object, then), says, title);
  else if (status !== undefined) t.same(reasonsOfStatus(kind, object, status), says, title);
  else if (says !== undefined) t.same(reasonsOfNew(kind, storedObject(kind, object)), says, title);
  if (holds !== undefined) t.same(missing(holds, storedObject(kind, object), ''), [], title);
  if (warns !== undefined) t.same(kind.strategy.warn?.(storedObject(kind, object), null) ?? [], warns, title);
}

/** Returns the paths of expected values that are missing or different. */
function missing(expected: unknown, found: unknown, path: string): readonly string[] {
  if (expected === null) return (found ?? null) === null ? [] : [path];
  if (typeof expected !== 'object') return expected === found ? [] : [path];
  if (typeof found !== 'object' || found === null) return [path];
  if (Array.isArray(expected) && expected.length !== (found as unknown[]).length) return [path];
  return Object.entries(expected).flatMap(([key, value]) =>
    missing(value, (found as Readonly<Record<string, unknown>>)[key], `${path}.${key}`),
  );
}
