/** The host's name, hardware and load. */
export { default as os } from 'node:os';
