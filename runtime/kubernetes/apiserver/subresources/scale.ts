/** Serves `scale` for built-in kinds. */
import { scaleHandler } from '../handlers/scale.ts';
import { scaleOf, withScale } from '../kinds/scale.ts';

export const serveScale = scaleHandler({ read: scaleOf, write: withScale });
