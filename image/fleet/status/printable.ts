/** Makes the text of a report safe to show, because a site that was broken into can send any text. Pure. */
import { printable as filtered } from '../../../runtime/base/terminal-output.ts';

/** Replaces the characters that control a terminal, break a line or reorder text. Cuts a longer text. */
export function printable(text: string, maxLength = 1_000): string {
  const short = text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text;
  return short.replace(/[\p{Cc}\p{Cs}\p{Z}\p{Bidi_Control}]/gu, ' ');
}

export function printableLines(lines: readonly string[]): string {
  return lines.map((line) => `${printable(line)}\n`).join('');
}

/** Also escapes the control characters that JSON allows. The parsed value stays the same. */
export function printableJson(value: unknown): string {
  return filtered(`${JSON.stringify(value, null, 2)}\n`);
}
