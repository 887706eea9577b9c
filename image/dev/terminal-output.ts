/** Reports code of the command lines that goes around `runtime/base/terminal-output.ts`, or repeats it. */
import { withoutComments } from './banned-calls.ts';
import type { SourceFile } from './sources.ts';

const entryPoints = ['runtime/main.ts', 'image/cli/run-builder.ts'];

/** These files write unfiltered text, and pass each foreign part of it through `oneLine` where needed. */
const unfilteredWriters = [
  'runtime/base/terminal-output.ts',
  // The colours of a QR code.
  'runtime/cli/dashboard.ts',
  // Stored values, for scripts.
  'runtime/cli/kv.ts',
  // The streams of a program that the operator has started.
  'runtime/cli/applications/attach-streams.ts',
  // Progress.
  'image/cli/binary.ts',
  'image/cli/build.ts',
  'image/local/qemu/lab/live-view.ts',
];

const ownFilter = /\\[pP]\{C[cf]?\}|stripVTControlCharacters/;
const bytes = /\.pipe\(process\.std|process\.std(out|err)\.write\(\s*(Buffer|new )|write(File)?Sync\([12],/;

export function checkTerminalOutput(sources: readonly SourceFile[]): string[] {
  return sources.flatMap(({ path, text }) => {
    if (path.endsWith('.test.ts') || path.includes('/testing/') || path.startsWith('image/dev/')) return [];
    const code = withoutComments(text);
    const isCommand = /^(runtime|image)\/cli\//.test(path);
    const isUnfiltered = /\bwriteUnfiltered\(/.test(code) || (isCommand && bytes.test(code));
    return [
      entryPoints.includes(path) && !/^filterOutput\(\);/m.test(code) && 'must call filterOutput()',
      isCommand && ownFilter.test(code) && 'has its own filter for control characters: use oneLine',
      isUnfiltered &&
        !unfilteredWriters.includes(path) &&
        'writes past the filter: write text, or use redrawLine',
    ].flatMap((problem) => (problem ? `${path} ${problem}` : []));
  });
}
