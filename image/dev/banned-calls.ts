/**
 * Reports pure code that uses a clock, randomness, the environment, timers, the disk or the network. The code
 * in `pureFolders` gets time and randomness as arguments, so that a simulation can repeat a run from its
 * seed.
 */
import type { SourceFile } from './sources.ts';

interface PureFolder {
  readonly folder: string;
  /** Modules outside the project that the folder may import. */
  readonly modules: readonly string[];
}

const pureFolders: readonly PureFolder[] = [
  { folder: 'runtime/raft', modules: [] },
  // SQLite is allowed, because the content of its database depends only on the entries of the Raft log.
  { folder: 'runtime/datastore/state-machine', modules: ['better-sqlite3', 'node:zlib'] },
  { folder: 'runtime/datastore/roles', modules: [] },
  { folder: 'runtime/tests/checkers', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/request', modules: [] },
  { folder: 'runtime/kubernetes/api/selectors', modules: [] },
  { folder: 'runtime/kubernetes/api/objects', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/patch', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/managed-fields', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/resources', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/discovery', modules: ['node:crypto'] },
  { folder: 'runtime/kubernetes/apiserver/fields', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/tables', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/cel', modules: ['re2js'] },
  { folder: 'runtime/kubernetes/apiserver/custom-resources/schema', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/custom-resources/rules', modules: [] },
  { folder: 'runtime/kubernetes/apiserver/authorization', modules: ['node:util'] },
  { folder: 'runtime/kubernetes/apiserver/kinds', modules: [] },
  { folder: 'runtime/base/formats', modules: ['node:buffer', 'node:zlib'] },
  { folder: 'image/builder/plan', modules: ['node:crypto', 'yaml'] },
  { folder: 'image/base/formats', modules: ['node:buffer', 'node:zlib'] },
];

const bannedNames: readonly (readonly [RegExp, string])[] = [
  [/\bDate\b(?!\.UTC)/, 'the clock (Date)'],
  [/\bperformance\b/, 'the clock (performance)'],
  [/\bMath\.random\b/, 'randomness (Math.random)'],
  [/\b(randomUUID|randomBytes|getRandomValues)\b/, 'randomness'],
  [/\bset(Timeout|Interval|Immediate)\b/, 'timers'],
  [/\bprocess\./, 'the process (process.*)'],
  [/\basync\b|\bawait\b/, 'asynchronous code'],
  [/\bconsole\./, 'the console'],
];

/** Returns one sentence for each violation. Tests and their helpers may do anything. */
export function checkBannedCalls(sources: readonly SourceFile[]): string[] {
  return sources.flatMap((file) => {
    const pure = pureFolders.find(({ folder }) => file.path.startsWith(`${folder}/`));
    const isTest = file.path.endsWith('.test.ts') || file.path.includes('/testing/');
    return pure === undefined || isTest ? [] : problemsOf(file, pure);
  });
}

function problemsOf(file: SourceFile, pure: PureFolder): string[] {
  return withoutComments(file.text)
    .split('\n')
    .flatMap((line, index) => {
      const place = `${file.path}:${index + 1}`;
      const module = /^\s*(?:import|export)\b.*?from '([^'.][^']*)'|^} from '([^'.][^']*)'/.exec(line);
      const name = module?.[1] ?? module?.[2];
      if (name !== undefined) {
        return pure.modules.includes(name) ? [] : [`${place} imports ${name}; ${pure.folder} is pure`];
      }
      const banned = bannedNames.filter(([pattern]) => pattern.test(line));
      return banned.map(([, what]) => `${place} uses ${what}; ${pure.folder} is pure`);
    });
}

/**
 * Blanks out comments and plain strings, because they may mention a banned name. Line breaks are kept, so
 * that line numbers stay correct.
 */
export function withoutComments(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' '))
    .replace(/(^|\s)\/\/[^\n]*/g, '$1')
    .replace(/^(?!.*\bfrom\b).*$/gm, (line) => line.replace(/'[^'\n]*'/g, "''"));
}
