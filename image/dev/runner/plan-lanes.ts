/**
 * Decides which test files share a process, and which run beside each other. Clusters mostly wait, but must
 * get a processor at once when they need it. Beside them, builds would starve, so those run first.
 */
import type { SourceFile } from '../sources.ts';
import { isScenario } from './choose-files.ts';

/** The files of one process. */
export interface Job {
  readonly files: readonly string[];
  /** The increment for `nice`. With 5 more, a process gets a third of another's share. */
  readonly niceness: number;
}

export interface Lane {
  readonly jobs: readonly Job[];
  /** The number of jobs that run at a time. */
  readonly width: number;
  /** Whether a lane that has finished may take jobs from this one. */
  readonly takesHelp: boolean;
  /**
   * `late` lanes begin when the `first` ones have ended, and `any` lanes run beside both. Virtual machines
   * would starve tests that have timers: Linux ignores `nice` between sessions, and each QEMU has its own.
   */
  readonly phase: 'first' | 'late' | 'any';
}

const kinds = {
  scenario: { phase: 'first', niceness: 0, width: 1, takesHelp: false },
  failover: { phase: 'late', niceness: 0, width: 1, takesHelp: false },
  cluster: { phase: 'late', niceness: 4, width: 2, takesHelp: true },
  unit: { phase: 'late', niceness: 4, width: 1, takesHelp: true },
  computing: { phase: 'first', niceness: 7, width: 2, takesHelp: true },
} as const;

/** Limits the memory of a process, and keeps jobs short enough to be spread over the lanes. */
const maxFilesPerProcess = 25;
/** Marks a file that depends on the state of its process, changes it, or starts slow programs. */
const needsOwnProcess =
  /\bprocess\.(?!execPath|getuid|pid)|globalThis|import\.meta\.(filename|url)|\bt\.(mock|plan|chdir|jobs)|node:(child_process|test|v8)|testing\/(open-node|lab|namespaces|commands?|local-commands)\.ts/;

export function planLanes(files: readonly SourceFile[]): Lane[] {
  return Object.entries(kinds).map(([kind, { niceness, ...lane }]) => {
    const own = files.filter(({ path }) => kindOf(path) === kind);
    const groups =
      kind === 'unit' || kind === 'computing' ? groupByFolder(own) : own.map(({ path }) => [path]);
    return { ...lane, jobs: groups.map((group) => ({ files: group, niceness })) };
  });
}

/** A long test has the machine to itself. */
export function planLongLanes(files: readonly SourceFile[]): Lane[] {
  return [
    {
      jobs: files.map(({ path }) => ({ files: [path], niceness: 0 })),
      width: 1,
      takesHelp: false,
      phase: 'any',
    },
  ];
}

function kindOf(path: string): keyof typeof kinds {
  if (isScenario(path)) return 'scenario';
  if (path.includes('failover')) return 'failover';
  if (/\/(integration|up)\//.test(path)) return 'cluster';
  const hasNoTimers =
    /^image\/(?!cli\/|media\/flash\/|local\/qemu\/)|^runtime\/(tests\/(simulation|refusals|fuzz)|raft|kubernetes\/apiserver\/kinds)\//;
  return hasNoTimers.test(path) ? 'computing' : 'unit';
}

/** Most files take longer to load tap and the code under test than to run. */
function groupByFolder(files: readonly SourceFile[]): string[][] {
  const folders = Map.groupBy(files, ({ path, text }) => {
    if (needsOwnProcess.test(text)) return path;
    if (text.includes('testing/oldest-release.ts')) return 'oldest release';
    return /^(runtime\/(kubernetes\/)?)?[^/]+/.exec(path)?.[0];
  });
  return [...folders.values()].flatMap((folder) => {
    const paths = folder.map(({ path }) => path);
    return [...Map.groupBy(paths, (_, index) => Math.floor(index / maxFilesPerProcess)).values()];
  });
}
