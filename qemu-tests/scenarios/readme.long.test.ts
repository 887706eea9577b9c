/**
 * Follows the README on a machine with Debian's Node and npm, starting in an empty directory: installs
 * Trivet, builds an image, boots machines, and administers them from outside.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import root from 'tap';
import { installPackage } from '../../image/launch/testing/installation.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { EnrolmentAnswer, SystemStatus } from '../../runtime/admin/protocol.ts';
import { kubectl } from '../kubectl-command.ts';
import { formingLimitSeconds, repairLimitSeconds } from './testing/stage.ts';

root.setTimeout(14_400_000);

/** Long, because the update's file is sent twice, and QEMU emulates four machines at the same time. */
const updateLimitSeconds = 2_400;
const { directory, environment, run } = installPackage(root);
/** Runs `trivet` until it is done. Requests to machines that start or restart may fail. */
const trivet = (...words: readonly string[]): string => run('trivet', words);

await root.test('write a recipe and build an image', async (t) => {
  trivet('recipe', 'new', 'kitchen');
  // A fourth machine needs a person's approval.
  changeRecipe(/^( +)expect: 3$/m, '$&\n$1enrolment: { nodes: 3 }');
  trivet('build', 'kitchen.yaml', '--quick');
  const image = buildReport().files.raw;
  t.ok(existsSync(image));
  t.equal(
    readFileSync(path.join(path.dirname(image), '.gitignore'), 'utf8'),
    '*\n',
    'Git leaves the image alone',
  );
  trivet('flash', image, 'card.img', '--create', '--yes');
  t.ok(existsSync(path.join(directory, 'card.img')), 'flash writes the image to a file');
});

let access: Access = { kubeconfig: '', keys: '', servers: [] };
/** The options that send a command to a machine. */
const at = (machine: number): readonly string[] => [
  '--server',
  access.servers[machine] ?? '',
  '--keys',
  access.keys,
];

await root.test('boot four machines', async (t) => {
  const boot = startBoot(buildReport().files.raw);
  root.teardown(() => boot.end());
  access = await waitUntil(
    {
      what: 'trivet boot prints how to reach the cluster',
      limitSeconds: formingLimitSeconds,
      report: boot.output,
    },
    async () => readAccess(boot.output()),
  );
  t.equal(access.servers.length, 4);
});

await root.test('use kubectl with the kubeconfig that trivet boot writes', async (t) => {
  const ready = await waitUntil(
    { what: 'three nodes are ready', limitSeconds: formingLimitSeconds },
    async () => {
      const nodes = await kubectl(access.kubeconfig, ['get', 'nodes', '--no-headers']);
      return nodes.match(/ Ready /g)?.length === 3 ? nodes : null;
    },
  );
  t.equal(ready.trim().split('\n').length, 3, 'the fourth machine is not a node yet');
});

await root.test('approve the fourth machine, and read its log', async (t) => {
  const { enrolment } = JSON.parse(trivet('nodes', '--json', ...at(0))) as { enrolment: EnrolmentAnswer };
  const { applicants } = enrolment;
  t.equal(applicants.length, 1);
  trivet('nodes', 'approve', applicants[0]?.id ?? '', ...at(0));
  const status = await waitUntil(
    { what: 'the fourth machine is a member', limitSeconds: repairLimitSeconds },
    async () => {
      const text = trivet('status', '--json', ...at(3));
      return /"state": ?"member"/.test(text) ? text : null;
    },
  );
  t.match(status, applicants[0]?.id);
  await waitUntil({ what: 'the log has the new role', limitSeconds: repairLimitSeconds }, async () =>
    /this node has a new role/.exec(trivet('logs', ...at(3))),
  );
});

await root.test('update the fourth machine', async (t) => {
  // An emulated machine starts slowly beside three others.
  changeRecipe(/^name: kitchen$/m, '$&\nversion: 9.0.0\nupdate: { healthSeconds: 1200 }');
  trivet('build', 'kitchen.yaml', '--quick');
  trivet('update', 'install', buildReport().files.update, ...at(3));
  const system = await waitUntil(
    { what: 'the new version is good', limitSeconds: updateLimitSeconds, pauseMilliseconds: 5_000 },
    async () => {
      const answer = JSON.parse(trivet('update', 'status', '--json', ...at(3))) as SystemStatus;
      return answer.version === '9.0.0' && answer.state === 'good' ? answer : null;
    },
  );
  t.match(system, { slot: /^b$/, other: { version: /^0\./ } });
});

function changeRecipe(pattern: RegExp, replacement: string): void {
  const file = path.join(directory, 'kitchen.yaml');
  const text = readFileSync(file, 'utf8');
  if (!pattern.test(text)) throw new Error(`kitchen.yaml has no line ${pattern}:\n${text}`);
  writeFileSync(file, text.replace(pattern, replacement));
}

/** Returns the build's report with full paths. */
function buildReport(): { readonly files: { readonly raw: string; readonly update: string } } {
  const out = path.join(directory, 'out/kitchen');
  const { files } = JSON.parse(readFileSync(path.join(out, 'build.json'), 'utf8'));
  return { files: { raw: path.join(out, files.raw), update: path.join(out, files.update) } };
}

/** Starts four machines with `trivet boot`. */
function startBoot(image: string): { readonly output: () => string; readonly end: () => Promise<void> } {
  const child: ChildProcess = spawn('trivet', ['boot', image, '--nodes', '4'], {
    cwd: directory,
    env: environment,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  return {
    output: () => output,
    end: async () => {
      child.kill('SIGINT');
      await ended;
    },
  };
}

interface Access {
  readonly kubeconfig: string;
  readonly keys: string;
  /** The addresses of the machines: members first, then machines that wait for approval. */
  readonly servers: readonly string[];
}

function readAccess(output: string): Access | null {
  const kubeconfig = /export KUBECONFIG=(\S+)/.exec(output)?.[1];
  const keys = /--keys (\S+)/.exec(output)?.[1];
  const addresses = /^Addresses for --server: (.*)$/m.exec(output)?.[1];
  if (kubeconfig === undefined || keys === undefined || addresses === undefined) return null;
  return { kubeconfig, keys, servers: [...addresses.matchAll(/127\.0\.0\.1:\d+/g)].map(([text]) => text) };
}
