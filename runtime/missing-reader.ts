/**
 * Discards output if the program that reads it has exited, as in `trivet build … | head -1`. The program
 * continues, because half an image or half an update would be worse than missing lines.
 */
export function tolerateMissingReader(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') throw error;
    });
  }
}
