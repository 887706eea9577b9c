/** The section `api.podSecurity`, with the default levels of upstream's `PodSecurityConfiguration`. */
import * as z from 'zod';

const level = z.enum(['privileged', 'baseline', 'restricted']);

export const podSecuritySchema = z.strictObject({
  enforce: level
    .optional()
    .describe(
      'New pods that violate this level are refused. Default: `baseline` for limited roles, otherwise `privileged`.',
    ),
  warn: level
    .optional()
    .describe('Clients get a warning for violations of this level. Default: as `enforce`.'),
  audit: level.optional().describe('The audit log notes violations of this level. Default: `privileged`.'),
});
