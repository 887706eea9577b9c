/** The Wi-Fi settings that somebody has entered on the set-up page of one machine. */
import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';

export const passedOnRecord = defineRecord({
  title: 'the Wi-Fi settings from the set-up page',
  place: { secret: 'trivet-wifi/wifi' },
  version: 1,
  schema: z.object({
    wifi: z.record(z.string(), z.unknown()),
    /** The Wi-Fi settings of `network.yaml` at that time, or null. When these change, they count again. */
    replaces: z.unknown(),
  }),
  empty: null,
  whenDamaged: 'useEmpty',
});
