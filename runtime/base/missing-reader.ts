/**
 * Discards output if its reader has exited, as in `trivet build … | head -1`. Trivet keeps running, because
 * half an image or half an update would be worse than missing lines.
 */
export function tolerateMissingReader(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') throw error;
    });
  }
}
