/**
 * Plays transcripts: kubectl commands with their expected output. A transcript can be played with any node,
 * and while nodes stop and start.
 */
import type { Test } from 'tap';
import type { Output } from '../../../testing/command.ts';
import type { RunningKubectl } from './kubectl.ts';

export interface Line {
  /**
   * The arguments after `kubectl`. Words with spaces are in single quotes. `{ns}` stands for the transcript's
   * namespace.
   */
  readonly command: string;
  /** Standard input. */
  readonly input?: string;
  /**
   * The command that kubectl starts as its editor, with the name of the file to edit as last argument. The
   * command itself must not contain quotes.
   */
  readonly editor?: string;
  /** The files that are written into the working directory before the command runs: their texts, by name. */
  readonly files?: Readonly<Record<string, string>>;
  /**
   * Patterns that standard output must match. If the command is expected to fail, standard error is searched
   * too.
   */
  readonly says?: RegExp | readonly RegExp[];
  /** A pattern that standard output must not match. */
  readonly omits?: RegExp;
  /** A pattern that standard error must match, for a command that succeeds. */
  readonly warns?: RegExp;
  /** The expected exit code. Default 0. */
  readonly code?: number;
  /**
   * Run the command again until the output is as expected. Use this if the output depends on a controller,
   * which acts with a delay.
   */
  readonly soon?: true;
  /**
   * Stores the output under this name. In later lines, this name in braces stands for the output. With
   * `savePattern`, only the first group of that pattern is stored.
   */
  readonly saveAs?: string;
  readonly savePattern?: RegExp;
  /**
   * Lines that are played while the command keeps running. They start when the command's output matches
   * `begins`. The command is stopped as soon as its output is as expected. If the command's node is lost, the
   * command and these lines are repeated, so the lines must be repeatable.
   */
  readonly meanwhile?: readonly Line[];
  /** The lines of `meanwhile` are not repeatable, so a lost command is repeated without them. */
  readonly meanwhileOnce?: true;
  readonly begins?: RegExp;
}

export interface Transcript {
  readonly name: string;
  readonly lines: readonly Line[];
}

export interface Person {
  readonly kubectl: (
    words: readonly string[],
    more: { readonly input: string; readonly editor: string },
  ) => Promise<Output>;
  readonly follow: (words: readonly string[]) => Promise<RunningKubectl>;
  /** Writes a file into the working directory. */
  readonly write: (file: string, text: string) => void;
}

export interface PlayOptions {
  readonly person: Person;
  readonly namespace: string;
  /** Whether a failed command must be repeated because its node was lost. Default: never. */
  readonly isLost?: (said: Output) => boolean;
}

const soonTries = 150;
const pauseMilliseconds = 200;

export async function play(t: Test, { name, lines }: Transcript, options: PlayOptions): Promise<void> {
  const saved = new Map([['ns', options.namespace]]);
  await t.test(`kubectl gives the expected output for "${name}" in ${options.namespace}`, async (t) => {
    for (const line of lines) await playLine(t, line, { saved, options });
  });
}

interface Scene {
  /** The stored output of earlier lines, by name. */
  readonly saved: Map<string, string>;
  readonly options: PlayOptions;
}

async function playLine(t: Test, line: Line, scene: Scene): Promise<void> {
  const { saved, options } = scene;
  for (const [file, text] of Object.entries(line.files ?? {})) {
    options.person.write(fill(file, saved), fill(text, saved));
  }
  const goesOn = line.meanwhile !== undefined;
  const said = goesOn ? await followUntilExpected(t, line, scene) : await runUntilExpected(line, scene);
  const wrong = decide(line, said);
  t.ok(wrong === null, `${line.command} (${line.code ?? 0})`, wrong === null ? {} : { wrong, ...said });
  if (!goesOn) save(line, said, saved);
}

function save(
  { saveAs: name, savePattern = /[\s\S]*/ }: Line,
  { out }: Output,
  saved: Map<string, string>,
): void {
  if (name === undefined) return;
  const [whole, part] = savePattern.exec(out.trim()) ?? [];
  saved.set(name, part ?? whole ?? '');
}

async function runUntilExpected(line: Line, { saved, options }: Scene): Promise<Output> {
  const words = split(fill(line.command, saved));
  const more = { input: fill(line.input ?? '', saved), editor: fill(line.editor ?? 'false', saved) };
  for (let tries = 1; ; tries += 1) {
    const said = await options.person.kubectl(words, more);
    const isOver = decide(line, said) === null || tries === soonTries;
    const again = line.soon === true || options.isLost?.(said) === true;
    if (isOver || !again) return said;
    await pause();
  }
}

/**
 * Returns the output of a command that keeps running. The exit code is 0 if the expected output came while
 * the command was still running. It is null if the output did not come in time.
 */
async function followUntilExpected(t: Test, line: Line, scene: Scene): Promise<Output> {
  const { saved, options } = scene;
  const { begins = /(?:)/ } = line;
  let meanwhile = line.meanwhile ?? [];
  for (let tries = 1; ; tries += 1) {
    const followed = await options.person.follow(split(fill(line.command, saved)));
    const beginning = await followUntil(followed, ({ out }) => begins.test(out));
    if (options.isLost?.(beginning) !== true) {
      save(line, beginning, saved);
      for (const one of meanwhile) await playLine(t, one, scene);
      if (line.meanwhileOnce) meanwhile = [];
    }
    const said = await followUntil(followed, (heard) => decide(line, heard) === null);
    const endedByItself = followed.said().code !== null;
    await followed.end();
    const isLost = options.isLost !== undefined && endedByItself && decide(line, said) !== null;
    if (!isLost || tries === soonTries) return said;
  }
}

/** Waits until the output is sufficient, the command has ended, or the time is over. */
async function followUntil({ said }: RunningKubectl, isEnough: (said: Output) => boolean): Promise<Output> {
  for (let tries = 1; ; tries += 1) {
    const heard = said();
    if (heard.code !== null || tries === soonTries) return heard;
    if (isEnough({ ...heard, code: 0 })) return { ...heard, code: 0 };
    await pause();
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, pauseMilliseconds));
}

/** Returns the first difference from the expected output, or null. */
function decide({ code = 0, says = [], omits, warns }: Line, said: Output): string | null {
  if (said.code !== code) return `the exit code is ${said.code}`;
  const text = code === 0 ? said.out : said.err + said.out;
  const missing = [says].flat().find((pattern) => !pattern.test(text));
  if (missing !== undefined) return `the output does not match ${missing}`;
  if (omits?.test(text)) return `the output must not match ${omits}`;
  return warns === undefined || warns.test(said.err) ? null : `standard error does not match ${warns}`;
}

function fill(text: string, saved: ReadonlyMap<string, string>): string {
  return text.replace(/\{(\w+)\}/g, (whole, name: string) => saved.get(name) ?? whole);
}

function split(text: string): string[] {
  return [...text.matchAll(/(?:[^\s']|'[^']*')+/g)].map(([word]) => word.replaceAll("'", ''));
}
