/** The section `board` of a recipe: the hardware on a Raspberry Pi's GPIO header. */
import * as z from 'zod';
import { contentSchema } from './file-schema.ts';

/** The clock chips of common HATs for which Debian's kernels have a driver. Addresses are hexadecimal. */
export const clockChips = {
  ds1307: { compatible: 'dallas,ds1307', address: '68', module: 'rtc-ds1307' },
  ds3231: { compatible: 'maxim,ds3231', address: '68', module: 'rtc-ds1307' },
  mcp7940x: { compatible: 'microchip,mcp7940x', address: '6f', module: 'rtc-ds1307' },
  pcf2129: { compatible: 'nxp,pcf2129', address: '51', module: 'rtc-pcf2127' },
  pcf8523: { compatible: 'nxp,pcf8523', address: '68', module: 'rtc-pcf8523' },
  pcf8563: { compatible: 'nxp,pcf8563', address: '51', module: 'rtc-pcf8563' },
  pcf85063a: { compatible: 'nxp,pcf85063a', address: '51', module: 'rtc-pcf85063' },
} as const;

type ClockChip = keyof typeof clockChips;

export const boardSchema = z.strictObject({
  clock: z
    .enum(Object.keys(clockChips) as [ClockChip, ...ClockChip[]])
    .optional()
    .describe('The chip of a real-time clock on GPIO 2 and 3.'),
  buses: z
    .array(z.enum(['i2c', 'spi']))
    .default([])
    .describe('Buses to switch on: `/dev/i2c-1`, and on a Raspberry Pi 4 `/dev/spidev0.*`.'),
  overlays: z
    .array(contentSchema)
    .default([])
    .describe('Device tree overlays, as source text (`.dts`) or compiled (`.dtbo`).'),
});

export type Board = z.infer<typeof boardSchema>;
