/** Clients of the registry need the CA of the site. */
export { methods } from '../certificates/methods.ts';
