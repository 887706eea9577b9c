/** The configuration for etcd: an external etcd as the datastore, and the etcd API that every node serves. */
import * as z from 'zod';

const filePathSchema = z.string().startsWith('/', 'must be the absolute path of a PEM file');

const tlsSchema = z.strictObject({
  ca: filePathSchema.describe('The file with the CA that signs the other side’s certificates.'),
  certificate: filePathSchema.describe('The file with this node’s certificate.'),
  key: filePathSchema.describe('The file with the key of this certificate.'),
});

const endpointSchema = z
  .string()
  .regex(
    /^https?:\/\/(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9.-]+):\d{1,5}$/,
    'must be http://HOST:PORT or https://HOST:PORT, such as https://192.0.2.11:2379',
  );

/**
 * The schema of `datastore.etcd`: the cluster's data is kept in an external etcd instead of the embedded
 * datastore.
 */
export const etcdSchema = z
  .strictObject({
    endpoints: z
      .array(endpointSchema)
      .min(1, 'must name at least one endpoint')
      .max(16)
      .describe('The addresses of etcd, such as `https://192.0.2.11:2379`.'),
    tls: tlsSchema.optional().describe('Required for https addresses.'),
  })
  .refine(
    ({ endpoints, tls }) =>
      endpoints.every((endpoint) => endpoint.startsWith('https:') === (tls !== undefined)),
    'https endpoints need tls, and http endpoints must not have it',
  );

/** The schema of `datastore.etcdApi`: where etcdctl and other clients of etcd reach the datastore. */
export const etcdApiSchema = z
  .strictObject({
    socket: z
      .string()
      .startsWith('/', 'must be an absolute path')
      .max(107)
      .default('/run/trivet/etcd.sock')
      .describe('Only root can open this socket, because its clients may read and write everything.'),
    port: z
      .int()
      .min(0)
      .max(65535)
      .optional()
      .describe('A TLS port for clients with a certificate from `tls.ca`. Without it, there is no port.'),
    address: z.string().optional().describe('The address to listen on. By default, all addresses are used.'),
    tls: tlsSchema.optional().describe('The certificates for the port.'),
  })
  .refine(
    ({ port, tls }) => (port === undefined) === (tls === undefined),
    'port and tls belong together: the port is for clients with a certificate only',
  );
