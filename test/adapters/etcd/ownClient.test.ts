// A custom etcd client can be an object with methods.
import { assert, it } from "@effect/vitest"
import type { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import { storeOf } from "../../../adapters/etcd/store.ts"

class Own {
  readonly asked: Array<string> = []
  grant = this.#method("grant")
  keepAlive = this.#method("keepAlive")
  revoke = this.#method("revoke")
  txn = this.#method("txn")
  range = this.#method("range")
  watch = this.#method("watch")

  /** Returns a method that fails if it is called without its object. */
  #method(name: string) {
    return function (this: Own): void {
      this.asked.push(name)
    }
  }
}

it("a client of your own is called with its own `this`", () => {
  const own = new Own()
  const store = storeOf(own as unknown as EtcdClient)
  const keys = { from: "a", to: "b" }
  void [store.grant(5), store.keepAlive("1"), store.revoke("1"), store.txn({ then: [] })]
  void [store.range(keys, { limit: 1 }), store.watch(keys, { from: 1 })]
  assert.deepStrictEqual(own.asked, ["grant", "keepAlive", "revoke", "txn", "range", "watch"])
})
