/** Takes the place of `machine/updates/status.ts`. */
import type { SystemStatus } from '../../../../admin/protocol.ts';
import { thisMachine } from './site.ts';

export const readSystemStatus = (): SystemStatus => thisMachine().slots.status();
