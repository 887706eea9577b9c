/**
 * `npm run test:targets`: builds every recipe and starts each image with its own boot chain until its agent
 * is healthy. Prints the seconds from power-on. The exit code is 1 when a test failed.
 */

import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../../runtime/base/message-of.ts';
import { chooseFrom, readWords, recipeNames, runCommand } from '../long-command.ts';
import { buildImages, type RecipeImage } from '../recipe-images.ts';
import { startAlone } from './alone.ts';
import { formCluster } from './cluster.ts';
import { observe } from './observe.ts';
import { buildWithPage, showPage } from './page.ts';
import { boardDifferences, boardRecipe, startBoard } from './raspi3b.ts';
import { cardRecipe, startFromCard } from './sd-card.ts';
import { formatTable, type Outcome } from './table.ts';
import { joinWifi, wifiRecipe } from './wifi.ts';

/**
 * The machines of this recipe must also form a cluster. The other recipes do not need this test, because
 * `scenarios/` tests clusters with an image that is similar to theirs.
 */
const clusterRecipe = 'recipes/cloud-arm64.yaml';

const wayNames = ['alone', 'page', 'observe', 'cluster', 'board', 'wifi', 'card'] as const;
type WayName = (typeof wayNames)[number];

const help = `npm run test:targets -- [options]

  --recipes NAMES   recipes in recipes/, separated by commas (default: all)
  --ways NAMES      ways to start, separated by commas (default: all that a recipe has):
                    alone: one machine, with firmware or u-boot; page: the demo's application on one machine;
                    observe: metrics, alerts, dashboard and monitoring on one machine;
                    cluster: three machines of ${path.basename(clusterRecipe, '.yaml')}; board: QEMU's raspi3b; wifi: a Wi-Fi network between two emulated radios; card: an SD card that
                    trivet flash wrote
  --json            print the results as JSON
`;

interface Options {
  readonly recipes: readonly string[];
  readonly ways: readonly string[];
  readonly json: boolean;
}

function readOptions(words: readonly string[]): Options | null {
  const options = {
    recipes: { type: 'string' },
    ways: { type: 'string' },
    json: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  } as const;
  const values = readWords(words, options);
  if (values.help) return null;
  return {
    recipes: chooseFrom('recipes', values.recipes, recipeNames()),
    ways: chooseFrom('ways', values.ways, wayNames),
    json: values.json,
  };
}

interface Start {
  readonly way: WayName;
  readonly title: string;
  /** @returns the seconds from power-on, and a remark for the table. */
  readonly run: () => Promise<{ readonly seconds: number; readonly remark: string }>;
}

/** Returns the tests for an image. Each test starts the image in a different way. */
function startsOf(subject: RecipeImage, directory: string): readonly Start[] {
  const plain = (seconds: number) => ({ seconds, remark: '' });
  const chain = subject.image.bootChain === 'u-boot' ? 'u-boot on QEMU’s virt' : 'firmware, systemd-boot';
  let built: Promise<string> | undefined;
  const withPage = () => (built ??= buildWithPage(subject, directory));
  const starts: Start[] = [
    { way: 'alone', title: chain, run: async () => plain(await startAlone(subject, directory)) },
    {
      way: 'observe',
      title: `runs alerts, dashboard and monitoring, ${chain}`,
      run: async () => plain(await observe(await withPage(), directory)),
    },
    {
      way: 'page',
      title: `runs the demo's application and addons, ${chain}`,
      run: async () => plain(await showPage(await withPage(), directory)),
    },
  ];
  if (subject.recipe === clusterRecipe)
    starts.push({
      way: 'cluster',
      title: `three machines to high availability, ${chain}`,
      run: async () => plain(await formCluster(subject)),
    });
  if (subject.recipe === boardRecipe)
    starts.push({ way: 'board', title: 'SD card of QEMU’s raspi3b', run: () => runBoard(directory) });
  if (subject.recipe === wifiRecipe)
    starts.push({
      way: 'wifi',
      title: 'joins the Wi-Fi of machine.yaml, between emulated radios',
      run: async () => plain(await joinWifi(path.join(directory, 'wifi'))),
    });
  if (subject.recipe === cardRecipe)
    starts.push({
      way: 'card',
      title: 'SD card written by trivet flash, kernel loaded by QEMU',
      run: async () => plain(await startFromCard(subject, path.join(directory, 'card'))),
    });
  return starts;
}

async function runBoard(directory: string): Promise<{ seconds: number; remark: string }> {
  const { stages } = await startBoard(path.join(directory, 'raspi3b'));
  const times = stages.map(({ reached, seconds }) => `${reached} ${Math.round(seconds)} s`);
  return { seconds: stages.at(-1)!.seconds, remark: `${times.join(', ')}; ${boardDifferences}` };
}

async function main(): Promise<void> {
  const options = readOptions(process.argv.slice(2));
  if (options === null) {
    process.stdout.write(help);
    return;
  }
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const outcomes: Outcome[] = [];
  for (const recipe of options.recipes) {
    say(`${recipe}: building`);
    outcomes.push(...(await runRecipe(recipe, options.ways, say)));
  }
  process.stdout.write(
    options.json ? `${JSON.stringify(outcomes, null, 2)}\n` : `\n${formatTable(outcomes)}`,
  );
  if (outcomes.some(({ seconds }) => seconds === null)) process.exitCode = 1;
}

async function runRecipe(
  recipe: string,
  ways: readonly string[],
  say: (line: string) => void,
): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  let images: readonly RecipeImage[];
  try {
    images = await buildImages(`recipes/${recipe}.yaml`);
  } catch (error) {
    outcomes.push({ subject: recipe, way: 'build', seconds: null, remark: messageOf(error) });
    say(`${recipe}: ${messageOf(error)}`);
    return outcomes;
  }
  for (const subject of images) {
    // Keep the path short: sockets are created there, and the path of a socket has a length limit.
    const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
    const starts = startsOf(subject, directory).filter(({ way }) => ways.includes(way));
    for (const start of starts) {
      const outcome = await runStart(subject, start);
      outcomes.push(outcome);
      say(outcome.seconds === null ? `${subject.name}: ${outcome.remark}` : formatTable([outcome]).trimEnd());
    }
    keepConsoles(directory);
    rmSync(directory, { recursive: true, force: true });
  }
  return outcomes;
}

/** Copies the console logs to `out/targets`, so that the user can read them after a failure. */
function keepConsoles(directory: string): void {
  const kept = path.resolve('out/targets');
  mkdirSync(kept, { recursive: true });
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    if (name.endsWith('.console'))
      cpSync(path.join(directory, name), path.join(kept, name.replaceAll('/', '-')));
}

async function runStart(subject: RecipeImage, { title, run }: Start): Promise<Outcome> {
  try {
    return { subject: subject.name, way: title, ...(await run()) };
  } catch (error) {
    return { subject: subject.name, way: title, seconds: null, remark: messageOf(error) };
  }
}

runCommand('test:targets', main);
