/**
 * Reads the lines of a container's log, which have CRI's format: `TIME stdout F TEXT`. A long line is split
 * into parts. The last part has the tag `F`, and the earlier parts have the tag `P`. Pure.
 */
export interface LogLine {
  /** RFC 3339 with nanoseconds. */
  readonly time: string;
  readonly stream: 'stdout' | 'stderr';
  /** Whether the next line continues this one. */
  readonly isPart: boolean;
  readonly text: string;
}

/** Returns null if the line is incomplete, for example after a power failure. */
export function readLogLine(line: string): LogLine | null {
  const [, time = '', stream, tag = '', text = ''] = /^(\S+) (stdout|stderr) (\S+) (.*)$/s.exec(line) ?? [];
  if (time === '') return null;
  return { time, stream: stream as LogLine['stream'], isPart: tag.split(':')[0] === 'P', text };
}

/** Returns the texts of all complete lines. */
export function textOfLog(log: string): string {
  return log
    .split('\n')
    .map(readLogLine)
    .map((line) => (line === null ? '' : `${line.text}${line.isPart ? '' : '\n'}`))
    .join('');
}
