/** Implements the methods of `EtcdClient` as requests of a session. */
import { Effect } from "effect"
import type { EtcdClient } from "./EtcdClient.ts"
import { EtcdError } from "./EtcdError.ts"
import { describeKeys } from "./keys.ts"
import * as M from "./messages.ts"
import type { Request, Session } from "./session.ts"
import type * as T from "./types.ts"
import { watch, type WatchLimits } from "./watch.ts"

export const makeService = (session: Session, limits: WatchLimits): EtcdClient => {
  const idempotent = { isRepeatable: true } as const
  const notIdempotent = { isRepeatable: false } as const
  const failInvalid = (operation: string, detail: string): Effect.Effect<never, EtcdError> =>
    Effect.fail(
      new EtcdError({ reason: "Invalid", operation, endpoint: session.endpoint, detail, isUnknown: false })
    )
  const failLeaseNotFound = (operation: string): Effect.Effect<never, EtcdError> =>
    Effect.fail(
      new EtcdError({
        reason: "LeaseNotFound",
        operation,
        endpoint: session.endpoint,
        detail: "it has ended",
        isUnknown: false
      })
    )
  const range: EtcdClient["range"] = (keys, options) =>
    session.sendRequest({
      ...idempotent,
      operation: `read ${describeKeys(keys)}`,
      path: "/v3/kv/range",
      body: M.encodeRange(keys, options),
      decode: M.decodeRange,
      needsLeader: options?.serializable !== true,
      isLinearizable: options?.serializable !== true,
      probe: () => M.encodeRange(keys, { limit: 1, keysOnly: true })
    })
  return {
    range,
    get: (key, options) => Effect.map(range({ key }, options), ({ kvs }) => kvs[0]),
    put: (key, value, options) =>
      session.sendRequest({
        ...notIdempotent,
        operation: `put ${JSON.stringify(key)}`,
        path: "/v3/kv/put",
        body: M.encodePut(key, value, options),
        decode: M.decodePut,
        isLinearizable: true
      }),
    deleteRange: (keys, options) =>
      session.sendRequest({
        ...notIdempotent,
        operation: `delete ${describeKeys(keys)}`,
        path: "/v3/kv/deleterange",
        body: M.encodeDeleteRange(keys, options?.previous),
        decode: M.decodeDeleteRange,
        isLinearizable: true
      }),
    txn: (transaction) => txn(session, transaction),
    grant: (ttlSeconds) =>
      Number.isSafeInteger(ttlSeconds) && ttlSeconds >= 1
        ? session.sendRequest({
          ...notIdempotent,
          operation: "grant a lease",
          path: "/v3/lease/grant",
          body: { TTL: String(ttlSeconds) },
          decode: M.decodeGranted
        })
        : failInvalid("grant a lease", `its time must be a whole number of seconds from 1 on, not ${ttlSeconds}`),
    keepAlive: (lease) => {
      const operation = `keep lease ${lease} alive`
      const response = session.sendUrgently({
        ...idempotent,
        operation,
        path: "/v3/lease/keepalive",
        body: { ID: lease },
        decode: M.decodeKeptAlive
      })
      return Effect.flatMap(
        response,
        (renewed) => renewed.ttlSeconds > 0 ? Effect.succeed(renewed) : failLeaseNotFound(operation)
      )
    },
    revoke: (lease) =>
      session.sendRequest({
        ...notIdempotent,
        operation: `revoke lease ${lease}`,
        path: "/v3/lease/revoke",
        body: { ID: lease },
        decode: M.decodeNothing
      }),
    timeToLive: (lease) => {
      const operation = `look at lease ${lease}`
      const response = session.sendRequest({
        ...idempotent,
        operation,
        path: "/v3/lease/timetolive",
        body: { ID: lease, keys: true },
        decode: M.decodeTimeToLive
      })
      // Only a negative TTL means that the lease is gone. A lease that has just expired but was not deleted yet has a
      // TTL of 0, and still counts as found.
      return Effect.flatMap(
        response,
        (state) => state.ttlSeconds >= 0 ? Effect.succeed(state) : failLeaseNotFound(operation)
      )
    },
    watch: (keys, options) => watch(session, limits, keys, options),
    compact: (revision) =>
      session.sendRequest({
        ...notIdempotent,
        operation: `compact up to revision ${revision}`,
        path: "/v3/kv/compaction",
        body: { revision: String(revision) },
        decode: M.decodeNothing
      }),
    status: Effect.suspend(() => session.sendRequest(statusRequest(() => session.endpoint))),
    statuses: Effect.suspend(() => session.sendToAll((endpoint) => statusRequest(() => endpoint)))
  }
}

const statusRequest = (endpoint: () => string): Request<T.Status> => ({
  operation: "ask for the status",
  path: "/v3/maintenance/status",
  body: {},
  decode: M.decodeStatus(endpoint),
  isRepeatable: true,
  needsLeader: false
})

const kindOf = (operation: T.Operation): string =>
  "range" in operation ? "range" : "put" in operation ? "put" : "delete"

const kindOfResult = (result: M.TransactionResponse["results"][number]): string =>
  "kvs" in result ? "range" : "deleted" in result ? "delete" : "put"

const txn = <Success extends ReadonlyArray<T.Operation>, Failure extends ReadonlyArray<T.Operation>>(
  session: Session,
  transaction: T.Transaction<Success, Failure>
): Effect.Effect<T.TransactionResult<Success, Failure>, EtcdError> => {
  const steps: ReadonlyArray<T.Operation> = [...transaction.then ?? [], ...transaction.otherwise ?? []]
  const subject = transaction.when?.[0]?.key ?? steps.map(describeStep)[0] ?? "nothing"
  const decode: M.Decode<T.TransactionResult<Success, Failure>> = (body) =>
    Effect.flatMap(M.decodeTxn(body), (decoded) => {
      const executedSteps: ReadonlyArray<T.Operation> =
        (decoded.succeeded ? transaction.then : transaction.otherwise) ?? []
      const matchesSteps = executedSteps.length === decoded.results.length &&
        decoded.results.every((result, index) => {
          const step = executedSteps[index]
          return step !== undefined && kindOf(step) === kindOfResult(result)
        })
      // The cast is safe, because each result has been checked against its step.
      return matchesSteps
        ? Effect.succeed(decoded as T.TransactionResult<Success, Failure>)
        : M.decodeError("the answers of a transaction are not those of its steps")
    })
  return session.sendRequest({
    operation: `do a transaction on ${subject}`,
    path: "/v3/kv/txn",
    body: M.encodeTxn(transaction),
    decode,
    isRepeatable: steps.every((step) => "range" in step),
    // Etcd answers a transaction from the member's own data if it has only serializable reads, or no step at all.
    isLinearizable: steps.some((step) => !("range" in step) || step.options?.serializable !== true)
  })
}

const describeStep = (step: T.Operation): string =>
  "range" in step ? describeKeys(step.range) : "put" in step ? JSON.stringify(step.put) : describeKeys(step.deleteRange)
