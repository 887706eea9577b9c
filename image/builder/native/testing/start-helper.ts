/** Runs the helper in namespaces of its own. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type AskHelper, askHelper } from '../../../../runtime/base/helper.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { Namespaces } from './namespaces.ts';
import { linkJobs } from './programs.ts';

export interface Helper {
  /** The directory that the helper may change. */
  readonly pods: string;
  readonly socket: string;
  readonly ask: AskHelper;
  /** Runs a shell script in the helper's namespaces, in the directory `pods`. Returns its output. */
  readonly shell: (script: string) => Promise<string>;
}

export async function startHelper(
  t: { readonly teardown: (end: () => Promise<void>) => void },
  options: readonly string[] = [],
): Promise<Helper> {
  const base = mkdtempSync(path.join(tmpdir(), 'helper-'));
  const pods = path.join(base, 'pods');
  const socket = path.join(base, 'socket');
  mkdirSync(pods);
  await linkJobs(base);
  const machine = await Namespaces.create();
  const program = path.join(base, 'helper');
  const helper = machine.start([
    program,
    '--directory',
    pods,
    '--kubelet',
    `${base}/kubelet`,
    '--listen',
    socket,
    ...options,
  ]);
  t.teardown(async () => {
    const ended = once(helper, 'exit');
    helper.kill();
    await ended;
    await machine[Symbol.asyncDispose]();
    rmSync(base, { recursive: true });
  });
  await until(
    'the helper listens',
    () => askHelper({ operation: 'ip', input: '' }, socket).then(() => true),
    10,
  );
  const shell = async (script: string): Promise<string> => {
    const { stdout, stderr } = await machine.run(['sh', '-c', `cd ${pods} && ${script}`]);
    return (stdout + stderr).trim();
  };
  return { pods, socket, shell, ask: (request) => askHelper(request, socket) };
}
