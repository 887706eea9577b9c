/** The subresources that have their own handlers. The generic handlers serve all others, such as `status`. */
import type { SpecialHandlers } from '../handlers/special.ts';
import { serveBinding } from './binding.ts';
import { serveEviction } from './eviction.ts';
import { serveScale } from './scale.ts';

const scaled = ['apps/deployments', 'apps/replicasets', 'apps/statefulsets', '/replicationcontrollers'];

export const subresources: SpecialHandlers = {
  ...Object.fromEntries(scaled.map((name) => [`${name}/scale`, serveScale])),
  '/pods/binding': serveBinding,
  '/bindings': serveBinding,
  '/pods/eviction': serveEviction,
};
