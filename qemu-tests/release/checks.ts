/** Lists the checks of the gate and of the rotation. Pure. */
import type { SourceFile } from '../../image/dev/sources.ts';

export interface Check {
  /** The path of a test file, or the npm command that repeats the check. */
  readonly name: string;
  /** The arguments for Node. `SEED` stands for the seed of the run. */
  readonly words: readonly string[];
  /** The text of a test file. Null for a command. */
  readonly source: string | null;
  /** Whether it needs two processors, so that no other check may run beside it. */
  readonly isAlone: boolean;
  /** Whether it needs the lab of replicated volumes, of which a computer has only one. */
  readonly needsLab: boolean;
  /** The processors that it keeps busy, if it does not run alone. */
  readonly load: number;
  /** Whether it is the full form of a command, of which the gate has a short one or a test file. */
  readonly isExhaustive: boolean;
}

export interface CheckInputs {
  readonly longFiles: readonly SourceFile[];
  readonly recipes: readonly string[];
  /** The scripts of package.json. */
  readonly scripts: Readonly<Record<string, string>>;
}

const shortCommands = [
  'test',
  'simulate --seeds 200 --seed SEED',
  'simulate --workloads --seeds 40 --seed SEED',
  'simulate --site --seeds 100 --seed SEED',
  'simulate:volumes 5000 SEED',
  'faults --runs 5',
  'faults:volumes --each',
  // The demo runs the addons on x86_64.
  'demo',
  'test:targets --recipes raspberry-pi-4 --ways page,card',
  'test:targets --recipes usb-x86_64,cloud-arm64 --ways alone',
  // Most failures happen after the boot loader, and are the same with u-boot.
  'test:rollback --recipes cloud-x86_64 --last-try --cuts 2',
  'test:rollback --recipes raspberry-pi-4 --failures good,panic',
];

const exhaustiveCommands = [
  'simulate --seeds 1000 --seed SEED',
  'simulate --mutations',
  'simulate --workloads --seeds 200 --seed SEED',
  'simulate --workloads --mutations',
  'simulate --site --minutes 60 --seed SEED',
  'simulate --site --mutations',
  'faults --runs 20',
  'powercut --cuts 20 --jobs 2',
];

/** These keep one processor busy, and leave the other to the next check. */
const smallCommand = /^(simulate:volumes|faults:volumes|test:targets .*--ways)/;

/** These scenarios keep several machines busy. */
const largeFile = /^qemu-tests\/scenarios\/(?!one-machine\/|hosts\/|tutorial|installer)|slow-machines/;

/** Clusters of processes spend most of their time waiting. */
const waitingFile = /^(runtime\/tests\/(integration|addons|uplink)|image\/local\/up)\//;

export function listChecks({ longFiles, recipes, scripts }: CheckInputs): Check[] {
  const ofCommand = (line: string): Check => {
    const [script = '', ...options] = line.split(' ');
    const program = /(?:^|&& )node (\S+)$/.exec(scripts[script] ?? '')?.[1];
    if (program === undefined)
      throw new Error(`package.json has no script ${script} that ends with "node FILE"`);
    return {
      name: `npm run ${line.replace(' ', ' -- ')}`,
      words: [program, ...options],
      source: null,
      isAlone: !smallCommand.test(line),
      needsLab: script === 'faults:volumes',
      load: 1,
      isExhaustive: !shortCommands.includes(line),
    };
  };
  const forRecipes = (script: string) => recipes.map((recipe) => `${script} --recipes ${recipe}`);
  const commands = [
    ...shortCommands,
    ...exhaustiveCommands,
    ...forRecipes('test:targets'),
    ...forRecipes('test:rollback'),
  ];
  return [...commands.map(ofCommand), ...longFiles.map(ofFile)].sort((a, b) => rankOf(a) - rankOf(b));
}

/** Quick kinds come first. Small checks follow each other, because a large one waits until all have ended. */
function rankOf({ name, isAlone, needsLab }: Check): number {
  if (name === 'npm run test') return 0;
  if (needsLab) return 3;
  if (/^qemu-tests\/|^npm run (demo|powercut|test:)/.test(name)) return isAlone ? 5 : 4;
  return isAlone ? 1 : 2;
}

function ofFile({ path, text }: SourceFile): Check {
  const isAlone = largeFile.test(path);
  const needsLab = path.startsWith('qemu-tests/volumes/');
  const load = waitingFile.test(path) ? 0.5 : 1;
  return { name: path, words: [path], source: text, isAlone, needsLab, load, isExhaustive: false };
}
