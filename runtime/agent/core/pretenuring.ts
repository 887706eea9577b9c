/**
 * Switches off V8's pretenuring in all threads. If the objects from one place in the code survive a
 * collection, as in one long list, V8 would create all later ones in the old generation. They would then keep
 * the buffers of finished requests alive until the next full collection.
 */
import { setFlagsFromString } from 'node:v8';

export function stopPretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}
