/**
 * Runs restic as a child of the agent, in its sandbox. This works on a blank machine too. The files of
 * volumes need more rights: see `volume-container.ts`.
 */
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { writeFileSync } from '../../../base/host/files.ts';
import { spawn } from '../../../base/host/programs.ts';
import { os } from '../../../base/host/system.ts';
import { exitCodes, findFailedDownload, noSpace, ResticError } from './output.ts';
import type { Session } from './session.ts';

const maxErrorCharacters = 16 * 1024;
/** restic would repeat a refused first request for 15 minutes. It is stopped after this many failures. */
const maxFirstFailures = 2;

/**
 * Returns the output.
 * @throws ResticError, or the reason of the session's signal
 */
export async function runRestic(session: Session, words: readonly string[], cwd = '/'): Promise<string> {
  const { options, environment: env, signal } = session;
  const [program = '', ...before] = session.program;
  signal.throwIfAborted();
  const child = spawn(program, [...before, ...options, ...words], {
    env,
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const kill = () => void child.kill('SIGKILL');
  signal.addEventListener('abort', kill);
  if (child.pid !== undefined) yieldToOthers(child.pid);
  let stderr = '';
  let failedDownload: Error | null = null;
  child.stderr.setEncoding('utf8').on('data', (more: string) => {
    // A repair must end before restic gives up on the file, because it then removes data.
    if (session.isUpkeep) failedDownload ??= findFailedDownload(stderr + more, words[0] === 'repair');
    if (failedDownload !== null) kill();
    stderr = (stderr + more).slice(-maxErrorCharacters);
    if ((stderr.match(/^Stat\(<config.* returned error.*\n/gm)?.length ?? 0) >= maxFirstFailures) kill();
    if (stderr.split('\n').some((line) => line.startsWith('Save(') && noSpace.test(line))) kill();
  });
  try {
    const [stdout, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
    signal.throwIfAborted();
    if (failedDownload !== null) throw failedDownload;
    if (code === 0) return stdout;
    // restic creates a missing bucket together with the repository.
    if (/bucket does not exist/.test(stderr)) throw new ResticError(exitCodes.noRepository, stderr);
    throw new ResticError(code ?? (child.killed ? 1 : 137), stderr, stdout);
  } finally {
    signal.removeEventListener('abort', kill);
  }
}

function yieldToOthers(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/oom_score_adj`, '1000');
    os.setPriority(pid, 10);
  } catch {
    // The process has already ended.
  }
}
