/** Random keys and signatures, made without blocking the thread. */
export { generateKeyPair, webcrypto } from 'node:crypto';
