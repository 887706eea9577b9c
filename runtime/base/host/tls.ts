/** The host's TLS connections. */
export { connect as connectTls, createSecureContext, createServer as createTlsServer } from 'node:tls';
