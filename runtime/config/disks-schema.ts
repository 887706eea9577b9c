/** The setting `node.disks`, which selects further disks of a machine (docs/disks.md). */
import * as z from 'zod';

export const sizeWithUnit = z
  .string()
  .regex(/^\d{1,9}(\.\d{1,3})?[MGT]i?$/, 'must be a size with a unit, such as 500Mi or 2Gi');

export function bytesOfSize(size: string): number {
  const power = 2 + 'MGT'.indexOf(size.replace(/[^MGT]/g, ''));
  return Number.parseFloat(size) * (size.endsWith('i') ? 1024 : 1000) ** power;
}

const kindSchema = z.enum(['ssd', 'hdd', 'nvme', 'usb', 'card', 'virtio']);

const conditions = z.object({
  kind: kindSchema.optional().describe('Only a disk of this kind.'),
  minSize: sizeWithUnit.optional().describe('Only a disk of at least this size, such as `200G`.'),
  maxSize: sizeWithUnit.optional().describe('Only a disk of at most this size.'),
  serial: z.string().min(1).max(200).optional().describe('Only the disk with this serial number.'),
});

const diskSchema = z
  .strictObject({
    name: z
      .string()
      .regex(
        /^[a-z0-9][a-z0-9-]{0,31}$/,
        'must be 1 to 32 lower-case letters, digits or hyphens, such as ssd-1',
      )
      .describe('Your name for the disk. The machine remembers which disk it has chosen for this name.'),
    use: z
      .array(z.enum(['volumes', 'images', 'backups']))
      .min(1)
      .refine(
        (use) => use.length === 1 || !use.includes('backups'),
        'backups need a disk of their own: remove the other uses',
      )
      .default(['volumes'])
      .describe('What the disk holds: new `volumes`, container `images`, both, or `backups`.'),
    ...conditions.shape,
    ifNotEmpty: z
      .enum(['refuse', 'keep', 'erase'])
      .optional()
      .describe(
        'By default, and with `keep`, a disk of Trivet is taken with its volumes. `erase` does the same, and destroys the data of any other disk. `refuse` takes only an empty disk.',
      ),
  })
  .superRefine(checkConditions);

/** The field `installer.disk` of a recipe. */
export const systemDiskSchema = z
  .strictObject({
    ...conditions.shape,
    ifSeveral: z
      .enum(['refuse', 'smallest', 'largest'])
      .default('refuse')
      .describe('Which empty disk to take if several disks match.'),
    ifNotEmpty: z
      .enum(['refuse', 'erase'])
      .default('refuse')
      .describe('`erase` destroys the data of the disk, if only one matches and it does not have Trivet.'),
  })
  .superRefine(checkConditions);

function checkConditions(
  { kind, minSize, maxSize, serial, ifNotEmpty }: DiskConditions & { ifNotEmpty?: string | undefined },
  context: z.RefinementCtx,
): void {
  const refuse = (field: string, message: string) =>
    context.addIssue({ code: 'custom', path: [field], message });
  if (minSize && maxSize && bytesOfSize(minSize) > bytesOfSize(maxSize))
    refuse('maxSize', 'is less than minSize: swap them');
  if (ifNotEmpty === 'erase' && (kind ?? minSize ?? maxSize ?? serial) === undefined)
    refuse('ifNotEmpty', 'would erase any disk: add serial, kind, minSize or maxSize');
}

export const disksSchema = z
  .array(diskSchema)
  .max(16)
  .superRefine((disks, context) => {
    for (const [index, disk] of disks.entries()) {
      const earlier = disks.slice(0, index);
      const refuse = (field: string, message: string) =>
        context.addIssue({ code: 'custom', path: [index, field], message });
      for (const field of ['name', 'serial'] as const)
        if (disk[field] !== undefined && earlier.some((other) => other[field] === disk[field]))
          refuse(field, 'is the same as that of an earlier disk: change one of them');
      if (disk.use.includes('images') && earlier.some(({ use }) => use.includes('images')))
        refuse('use', 'only one disk can hold the images: remove "images" here');
    }
  });

export type DiskSetting = z.infer<typeof diskSchema>;
export type DiskKind = z.infer<typeof kindSchema>;
export type DiskConditions = z.infer<typeof conditions>;
export type SystemDiskRule = z.infer<typeof systemDiskSchema>;
