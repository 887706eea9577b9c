/** The subresources that have their own handlers. The generic handlers serve all others, such as `status`. */

import { scaleHandler } from '../handlers/scale.ts';
import type { SpecialHandlers } from '../handlers/special.ts';
import { scaleOf, withScale } from '../kinds/scale.ts';
import { serveBinding } from './binding.ts';
import { serveEviction } from './eviction.ts';

const scaled = ['apps/deployments', 'apps/replicasets', 'apps/statefulsets', '/replicationcontrollers'];

const serveScale = scaleHandler({ read: scaleOf, write: withScale });

export const subresources: SpecialHandlers = {
  ...Object.fromEntries(scaled.map((name) => [`${name}/scale`, serveScale])),
  '/pods/binding': serveBinding,
  '/bindings': serveBinding,
  '/pods/eviction': serveEviction,
};
