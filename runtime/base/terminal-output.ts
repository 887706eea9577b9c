/**
 * The one filter between the command lines and a terminal. Output quotes objects, logs and reports that other
 * people have written, and their text must not move the cursor, hide a line or reorder words.
 */

interface Output {
  readonly isTTY?: boolean | undefined;
  write(chunk: string | Uint8Array): unknown;
}

/**
 * Filters all text that the process writes from now on. A pipe is filtered too, because it often ends in a
 * terminal. Bytes pass unchanged, and `image/dev/terminal-output.ts` lists who may write them.
 */
export function filterOutput(): void {
  for (const stream of [process.stdout, process.stderr]) {
    const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
    stream.write = (chunk: unknown, ...rest: unknown[]) =>
      write(typeof chunk === 'string' ? printable(chunk, stream.isTTY === true) : chunk, ...rest);
  }
}

/**
 * Keeps lines and tabs, drops colours, and writes other control characters as `\u001b`. JSON and YAML have
 * such characters only in quoted strings, where the escape means the same.
 * @param escapesDirection also escape the marks for right-to-left text, which plain YAML can contain
 */
export function printable(text: string, escapesDirection = true): string {
  const controls = escapesDirection ? /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu : /(?![\n\t])\p{Cc}/gu;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: colours begin with the escape character
  const plain = text.replace(/\x1b\[[\d;]{0,40}m|\r(?=\n)/g, '');
  return plain.replace(controls, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** For foreign text inside a line. The filter alone cannot tell its line breaks from the command's own. */
export function oneLine(text: string): string {
  return printable(text).replace(/[\n\t]/g, ' ');
}

export function textOfLines(lines: readonly string[]): string {
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

/** Replaces the last line of a terminal, for progress. '' clears the line. */
export function redrawLine(output: Output, text: string): void {
  writeUnfiltered(output, `\r${oneLine(text)}\x1b[K`);
}

/** For stored values that scripts read, and for the command's own control sequences. */
export function writeUnfiltered(output: Output, text: string): void {
  output.write(Buffer.from(text));
}
