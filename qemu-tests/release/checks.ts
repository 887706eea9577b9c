/** Lists the checks of the gate and of the rotation, with the quick kinds first. Pure. */
import type { SourceFile } from '../../image/dev/sources.ts';

export interface Check {
  /** The path of a test file, or the npm command that repeats the check. */
  readonly name: string;
  /** The arguments for Node. `SEED` stands for the seed of the run. */
  readonly words: readonly string[];
  /** The text of a test file. Null for a command. */
  readonly source: string | null;
  /** Whether it needs two processors or the one lab, so that no other check may run beside it. */
  readonly isAlone: boolean;
}

export interface CheckInputs {
  readonly longFiles: readonly SourceFile[];
  readonly recipes: readonly string[];
  /** The scripts of package.json. */
  readonly scripts: Readonly<Record<string, string>>;
}

const simulations = [
  'simulate --seeds 1000 --seed SEED',
  'simulate --mutations',
  'simulate --workloads --seeds 200 --seed SEED',
  'simulate --workloads --mutations',
  'simulate:volumes 10000 SEED',
  'simulate:volumes 1 22978',
  'simulate:volumes 1 32472',
  'faults --runs 20',
  'faults:volumes --each',
];

const rotation = [
  // Soak tests, and tests of the simulations themselves
  /\/(long-lived|at-rest|small-disk|busy-hour|old-faults)\.long|--mutations$/,
  // The gate keeps one recipe for each architecture and boot loader.
  /--recipes (?!(cloud-x86_64|raspberry-pi-4)$)/,
  // Clusters with members before 0.4.0. `released-site` stays, as the booted update of three.
  /\/(\w+-released|team-upgrade|scenarios\/self-update)\.long/,
];

/** Each release needs the checks of the gate. The others run in rotation. */
export function isInGate({ name }: Check): boolean {
  return !rotation.some((pattern) => pattern.test(name));
}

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
      isAlone: true,
    };
  };
  const { onHost = [], onMachines = [] } = Object.groupBy(longFiles.map(ofFile), ({ name }) =>
    name.startsWith('qemu-tests/') ? 'onMachines' : 'onHost',
  );
  const forRecipes = (script: string) => recipes.map((recipe) => `${script} --recipes ${recipe}`);
  const booted = [
    'demo',
    'powercut --cuts 20 --jobs 2',
    ...forRecipes('test:targets'),
    ...forRecipes('test:rollback'),
  ];
  return [
    ofCommand('test'),
    ...onHost,
    ...simulations.map(ofCommand),
    ...onMachines,
    ...booted.map(ofCommand),
  ];
}

function ofFile({ path, text }: SourceFile): Check {
  const isAlone = /^qemu-tests\/(volumes\/|scenarios\/(?!one-machine\/))/.test(path);
  return { name: path, words: [path], source: text, isAlone };
}
