/** The schema for the name of a Debian package. */
import * as z from 'zod';

export const packageName = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9+.-]+$/,
    'must be the name of a Debian package: lower-case letters, digits, + - . (at least two characters, and first a letter or digit)',
  );
