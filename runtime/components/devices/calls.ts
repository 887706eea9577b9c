/** The request by which one node lists the devices of another. */
import * as z from 'zod';
import { CallTable } from '../runner/call-table.ts';

const pluggedDevice = z.object({
  title: z.string(),
  files: z.array(z.string()),
  /** The fields that select it in a recipe. */
  selector: z.object({
    usb: z.string().optional(),
    serial: z.string().optional(),
    path: z.string().optional(),
  }),
  /** The names that it has already. */
  names: z.array(z.string()),
});

export type PluggedDevice = z.infer<typeof pluggedDevice>;

export const deviceCalls = new CallTable({
  'devices.list': { result: z.array(pluggedDevice) },
});
