/**
 * Produces the output that draws a status screen on a console. Messages of the kernel and systemd stay
 * readable. On a terminal the screen is in the upper rows, and messages scroll below it. A serial line shows
 * no screen: changed entries are written as ordinary lines. Pure.
 */
import { labelColumns, type ScreenSize } from './screen.ts';
import { working } from './summary.ts';

/** The largest size of the screen. On a small terminal, `screenSizeOn` makes the screen smaller. */
const maxColumns = 80;
const maxRows = 32;
/**
 * The rows reserved below the screen for the separating line and the messages. They are reserved only if the
 * terminal has more rows than this.
 */
const messageRows = 8;

const sequence = '\x1b[';
const [saveCursor, restoreCursor] = ['\x1b7', '\x1b8'];

/**
 * Returns the size of the screen on this terminal. The size does not depend on the text, because a growing
 * screen would overwrite messages.
 */
export function screenSizeOn(terminal: ScreenSize): ScreenSize {
  return {
    columns: Math.min(maxColumns, terminal.columns),
    rows: Math.max(1, Math.min(maxRows, terminal.rows - messageRows)),
  };
}

/** The screen size for a serial line. Its real size is unknown. */
export const lineSize: ScreenSize = { columns: maxColumns, rows: maxRows };

/**
 * Returns the text that updates the screen on a terminal: it draws the rows that differ from `before`. If
 * `before` is null, nothing was drawn yet. The text then draws all rows, sets the scroll region for messages,
 * and moves the cursor there.
 */
export function drawOnTerminal(
  lines: readonly string[],
  before: readonly string[] | null,
  terminal: ScreenSize,
): string {
  const { columns, rows } = screenSizeOn(terminal);
  const written = Array.from({ length: rows }, (_, row) => {
    const line = lines[row] ?? '';
    return before !== null && line === (before[row] ?? '')
      ? ''
      : `${sequence}${row + 1};1H${sequence}K${row === 0 ? highlighted(line) : line}`;
  }).join('');
  if (before !== null) return written === '' ? '' : `${saveCursor}${written}${restoreCursor}`;
  const rule = `${sequence}${rows + 1};1H${sequence}K${'-'.repeat(columns)}`;
  const below = `${sequence}${rows + 2};${terminal.rows}r${sequence}${terminal.rows};1H`;
  return `${written}${rule}${below}`;
}

/** The headline can be told from across a room: black on green, or on yellow. */
function highlighted(line: string): string {
  return `${sequence}30;${line === working ? 42 : 43}m${sequence}K${line}${sequence}0m`;
}

/** Returns the text that lets messages scroll over the whole terminal again, and marks the status as old. */
export function leaveTerminal(terminal: ScreenSize): string {
  const { rows } = screenSizeOn(terminal);
  const headline = `${sequence}1;1H${highlighted('This machine is stopping or updating.')}`;
  const note = `${sequence}${rows + 1};1H${sequence}K--- the status above is from before this machine stopped ---`;
  return `${saveCursor}${headline}${note}${sequence}r${restoreCursor}`;
}

/**
 * Returns the text for a serial line: all lines the first time, later only the entries that have changed or
 * are gone. Each line begins with `status |`, and there are no escape sequences.
 */
export function drawAsLines(lines: readonly string[], before: readonly string[] | null): string {
  const known = new Set(before);
  const news = lines.flatMap((line, i) => {
    if (known.has(line) || line === '') return [];
    // If one line of an entry is new, write the whole entry.
    const start = startOf(lines, i);
    return lines.slice(start, endOf(lines, i));
  });
  const labels = new Set(lines.map(labelOf));
  const gone = [...new Set((before ?? []).map(labelOf))].filter(
    (label) => label.trim() !== '' && !labels.has(label),
  );
  return [...new Set(news), ...gone.map((label) => `${label}none any more`)]
    .map((line) => `status | ${line}\n`)
    .join('');
}

/** The label of a line with its padding; blank for the headline, and for the later lines of an entry. */
function labelOf(line: string): string {
  return /^[a-z ]+:/.test(line) ? line.slice(0, labelColumns) : '';
}

/** The index of the first line of the entry that contains this line. Only the first line has a label. */
function startOf(lines: readonly string[], line: number): number {
  let start = line;
  while (start > 0 && lines[start]?.startsWith(' ')) start -= 1;
  return start;
}

function endOf(lines: readonly string[], line: number): number {
  let end = line + 1;
  while (lines[end]?.startsWith(' ')) end += 1;
  return end;
}
