/** Declares the component that announces `.local` names. */
import type { Declaration } from '../declaration.ts';

export const localNames = {
  name: 'local-names',
  isEnabled: ({ addons, cluster }) => addons.ingress?.enabled === true || cluster.address !== undefined,
  problems: {
    LocalNameTaken: { help: 'Another device answers for a `.local` name. Rename one of them.' },
  },
} as const satisfies Declaration;
