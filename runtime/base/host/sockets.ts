/** The host's TCP connections and Unix sockets. */
import net from 'node:net';

export { createServer } from 'node:net';

/** Node's function is looked up at each call, so that tests can mock it. */
export const connect = ((...target: [string]) => net.connect(...target)) as typeof net.connect;
