/** Adapts the etcd client to the `SharedStore` interface of the strict backend. */
import type { SharedStore } from "../../src/membership/strict/sharedStore.ts"
import type { EtcdClient } from "./EtcdClient.ts"

/**
 * Returns the `SharedStore` for an etcd client. Each method is wrapped instead of passed on, because the methods of a
 * custom client may need their `this`.
 */
export const storeOf = (client: EtcdClient): SharedStore => ({
  name: "etcd",
  grant: (ttlSeconds) => client.grant(ttlSeconds),
  keepAlive: (lease) => client.keepAlive(lease),
  revoke: (lease) => client.revoke(lease),
  txn: (transaction) => client.txn(transaction),
  range: (keys, options) => client.range(keys, options),
  watch: (keys, options) => client.watch(keys, options)
})
