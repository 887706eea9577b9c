/**
 * The reports of a machine to `trivet factory install`. That command may be of another version than the
 * installer, so it compares `factoryProtocol` first.
 */
import * as z from 'zod';

export const factoryProtocol = 1;
/** The installer's first program gets the address for its reports in this variable, from the kernel. */
export const reportVariable = 'trivet_factory';
/** While this file is on the boot partition, the machine tests itself in place of starting its agent. */
export const lineTestName = 'line-test.url';
/** A bundle is not signed, so it must not replace other files, such as the boot loader. */
export const bundleNames = ['trivet.yaml', 'machine.yaml'] as const;

const text = z.string().max(2_000);

export const reportSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['installing', 'installed', 'refused']), text }),
  z.object({
    kind: z.literal('tested'),
    serial: text.nullable(),
    /** The name and the version of the image that runs. */
    version: text,
    faults: z.array(text).max(200),
    /** Warnings that do not show a broken machine, such as a slow link at the factory. */
    remarks: z.array(text).max(200),
    missingDevices: z.array(text).max(1_000),
  }),
  /** The bundle is on the disk, and the next start is the customer's. */
  z.object({ kind: z.literal('finished') }),
]);
export type FactoryReport = z.infer<typeof reportSchema>;

/** Only a test that has passed is answered with files. */
export const answerSchema = z.object({
  files: z.partialRecord(z.enum(bundleNames), z.string()).optional(),
  failure: z.string().optional(),
});
export type FactoryAnswer = z.infer<typeof answerSchema>;
