/**
 * Network and mount namespaces in which tests run programs, like a small machine of their own. They disappear
 * when the test ends, even after a crash.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';

export interface Output {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface RunOptions {
  readonly input?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

const enterProgram = 'nsenter';
const plain = ['--net', '--mount'];
/** The options of `unshare` for users other than root: they become root in their own user namespace. */
const mapped = [...plain, '--user', '--map-root-user'];

const flags = [plain, mapped].find(
  (each) => spawnSync('unshare', [...each, 'mount', '-t', 'tmpfs', 'tmpfs', '/run']).status === 0,
);

/** The reason to skip a test; false if this user may create namespaces. */
export const cannotCreate =
  flags === undefined ? 'this user has no permission to create namespaces, or unshare is missing' : false;

/** The reason to skip a test that changes owners; false if it can run. Only the real root may change them. */
export const cannotChangeOwners =
  cannotCreate || (flags === mapped ? 'this user cannot change the owners of files' : false);

export class Namespaces implements AsyncDisposable {
  /** A process that only keeps the namespaces alive. */
  readonly #holder: ChildProcess;

  private constructor(holder: ChildProcess) {
    this.#holder = holder;
  }

  /** The new namespaces have an empty /run and an interface lo that is switched on. */
  static async create(): Promise<Namespaces> {
    const script = 'mount -t tmpfs tmpfs /run && ip link set lo up && echo ready && exec cat';
    // `cat` exits when the test process exits, because its standard input is then closed.
    const holder = spawn('unshare', [...(flags ?? []), 'sh', '-c', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await Promise.race([
      once(holder.stdout, 'data'),
      once(holder, 'exit').then(() => Promise.reject(new Error('the namespaces could not be prepared'))),
    ]);
    return new Namespaces(holder);
  }

  /** Starts a program in the namespaces. The caller must end it. */
  start(command: readonly string[], environment: Readonly<Record<string, string>> = {}): ChildProcess {
    const enter = (flags ?? []).filter((flag) => flag !== '--map-root-user');
    return spawn(enterProgram, ['--target', String(this.#holder.pid), ...enter, ...command], {
      env: { PATH: process.env.PATH, ...environment },
    });
  }

  /** Runs a program in the namespaces, and waits until it exits. */
  async run(command: readonly string[], { input = '', environment }: RunOptions = {}): Promise<Output> {
    const child = this.start(command, environment);
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name]?.setEncoding('utf8').on('data', (text: string) => {
        output[name] += text;
      });
    }
    // A program may end without reading its input.
    child.stdin?.on('error', () => {}).end(input);
    const [status] = (await once(child, 'close')) as [number | null];
    return { status, ...output };
  }

  /** Runs `ip` with these arguments, separated by spaces. It must succeed. Returns its output. */
  async ip(words: string): Promise<string> {
    const { status, stdout, stderr } = await this.run(['ip', ...words.split(' ')]);
    if (status !== 0) throw new Error(`ip ${words}: ${stderr}`);
    return stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#holder, 'exit');
    this.#holder.stdin?.end();
    await ended;
  }
}
