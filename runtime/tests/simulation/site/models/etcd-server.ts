/** Takes the place of `datastore/etcd/server.ts`, because no client in a simulated site uses etcd's API. */
export const startEtcdServer = async (): Promise<null> => null;
