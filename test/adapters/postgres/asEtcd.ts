/** Gives any strict store the interface of the etcd client, so that the tests of the etcd backend run on it. */
import { Effect, Stream } from "effect"
import * as Etcd from "@sworm/sworm/etcd"
import type { Compare, Keys, KeyValue, SharedStore, Step, StoreError } from "@sworm/sworm/backend"

const reasons: ReadonlyArray<string> = ["Unreachable", "Timeout", "Compacted", "LeaseNotFound", "NoSpace", "Invalid"]

const failing = <A>(effect: Effect.Effect<A, StoreError>): Effect.Effect<A, Etcd.EtcdError> =>
  Effect.mapError(effect, toEtcdError)

const toEtcdError = ({ message: detail, reason }: StoreError): Etcd.EtcdError =>
  new Etcd.EtcdError({
    reason: reasons.includes(reason) ? reason as Etcd.EtcdReason : "Unexpected",
    operation: "use the store",
    endpoint: "store",
    detail,
    isUnknown: true
  })

const keysOf = (keys: Etcd.Keys): Keys => {
  if ("key" in keys) return { from: keys.key, to: `${keys.key}\0` }
  if ("from" in keys) return keys
  const { prefix } = keys
  return { from: prefix, to: prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1) }
}

const asKv = (kv: KeyValue): Etcd.KeyValue => ({ ...kv, version: 0, lease: "0" })

const stepOf = (step: Etcd.Operation): Step => {
  if ("put" in step) {
    const { options, put, value } = step
    return options?.lease === undefined ? { put, value } : { put, value, options: { lease: options.lease } }
  }
  const keys = "range" in step ? step.range : step.deleteRange
  if ("from" in keys || ("range" in step && "prefix" in keys)) throw new Error("no step of a SharedStore")
  return "range" in step ? { range: keys as { readonly key: string } } : { deleteRange: keys }
}

/** Whether the text in a key sorts before another; a store compares only for equality. */
const isBelow = (compare: Etcd.Compare): compare is { readonly key: string; readonly value: string } =>
  "value" in compare && compare.is === "<" && typeof compare.value === "string"

const encoder = new TextEncoder()
const decoder = new TextDecoder()

const never = (what: string) => Effect.die(new Error(`there is no ${what} on this store`))

export const asEtcd = (store: SharedStore): Etcd.EtcdClient => {
  const range: Etcd.EtcdClient["range"] = (keys, options) =>
    Effect.map(failing(store.range(keysOf(keys), { limit: options?.limit ?? 1_000_000 })), ({ kvs, ...rest }) => ({
      ...rest,
      kvs: kvs.map(asKv)
    }))
  const txn = (transaction: Etcd.Transaction<ReadonlyArray<Etcd.Operation>, ReadonlyArray<Etcd.Operation>>) =>
    Effect.gen(function* () {
      const { otherwise = [], then = [], when = [] } = transaction
      while (true) {
        const compares: Array<Compare> = []
        let isRead = false
        for (const compare of when) {
          if (!isBelow(compare)) {
            compares.push(
              "value" in compare && typeof compare.value === "string"
                ? { key: compare.key, value: encoder.encode(compare.value) }
                : compare as Compare
            )
            continue
          }
          const [kv] = (yield* range({ key: compare.key })).kvs
          isRead = true
          const isTrue = kv !== undefined && decoder.decode(kv.value) < compare.value
          // no key has this revision
          compares.push({ key: compare.key, modRevision: isTrue ? kv.modRevision : -1 })
        }
        const done = yield* failing(
          store.txn({ when: compares, then: then.map(stepOf), otherwise: otherwise.map(stepOf) })
        )
        // what was read has changed meanwhile
        if (!done.succeeded && isRead && !compares.some((one) => "modRevision" in one && one.modRevision < 0)) continue
        return {
          ...done,
          results: done.results.map(({ kvs, revision }) => ({
            ...{ revision, deleted: 0, previous: [] },
            ...kvs === undefined ? {} : { kvs: kvs.map(asKv), count: kvs.length }
          }))
        }
      }
    })
  return {
    range,
    get: (key) => Effect.map(range({ key }), ({ kvs }) => kvs[0]),
    put: (put, value, options) => txn({ then: [{ put, value, ...options === undefined ? {} : { options } }] }),
    deleteRange: (deleteRange) =>
      Effect.map(txn({ then: [{ deleteRange }] }), ({ revision }) => ({ revision, deleted: 0, previous: [] })),
    txn: txn as Etcd.EtcdClient["txn"],
    grant: (ttlSeconds) => failing(store.grant(ttlSeconds)),
    keepAlive: (lease) => failing(store.keepAlive(lease)),
    revoke: (lease) => failing(store.revoke(lease)),
    watch: (keys, options) =>
      Stream.unwrap(
        Effect.map(
          options?.from === undefined
            ? Effect.map(range({ key: "" }), ({ revision }) => revision + 1)
            : Effect.succeed(options.from),
          (from) => Stream.mapError(store.watch(keysOf(keys), { from }), toEtcdError)
        )
      ).pipe(
        Stream.map(({ events, revision }) => ({
          revision,
          events: events.map((event) => event.type === "put" ? { ...event, kv: asKv(event.kv) } : event)
        }))
      ),
    timeToLive: () => never("timeToLive"),
    compact: () => never("compact"),
    status: never("status")
  }
}
