/** Joins each declaration with its code, which is loaded when the component is first enabled. */

import { isAddonName } from '../../config/addons/list.ts';
import type { Component } from '../component.ts';
import { declarations } from '../list.ts';
import { isAddonEnabled } from '../needs.ts';

export const components: readonly Component[] = declarations.map(({ name, folder = name, ...rest }) => ({
  ...rest,
  name,
  ...(isAddonName(name) && { isEnabled: ({ addons }) => isAddonEnabled(addons, name) }),
  // The bundler includes every file that this path can name.
  load: () => import(`../${folder}/start.ts`),
}));
