/** Keeps two pods that use the same host port off the same node. Pure. */
import { isSamePort } from '../../apiserver/kinds/core/pods/host-ports.ts';
import { type Filter, fits } from './filter.ts';

const isTaken = ["node(s) didn't have free ports for the requested pod ports"];

export const hostPorts: Filter = {
  helpedBy: ['podRemoved'],
  prepare: ({ hostPorts: wanted }) =>
    wanted.length === 0
      ? null
      : (node) =>
          node.hostPorts.some((taken) => wanted.some((port) => isSamePort(port, taken))) ? isTaken : fits,
};
