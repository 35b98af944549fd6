/** Adapts the etcd client to the `SharedStore` interface of the strict backend. */
import type { SharedStore } from "../../src/membership/strict/sharedStore.ts"
import type { EtcdClient } from "./EtcdClient.ts"

/** Calls the methods on the client, since a custom one may be an object that needs its `this`. */
export const storeOf = (client: EtcdClient): SharedStore => ({
  name: "etcd",
  grant: (ttlSeconds) => client.grant(ttlSeconds),
  keepAlive: (lease) => client.keepAlive(lease),
  revoke: (lease) => client.revoke(lease),
  txn: (transaction) => client.txn(transaction),
  range: (keys, options) => client.range(keys, options),
  watch: (keys, options) => client.watch(keys, options)
})
