/**
 * Ends the lives that an acquisition has stored, or may have stored, but whose first `init` has not succeeded. The name is
 * free again afterwards, even for the same registration. Only the row identifies such a life: an earlier attempt of that
 * registration may have stored the same record, and its process may have served since.
 *
 * Until that is stored, this node neither acquires the name again nor lets another node replace it. Either would wake a
 * process that was never registered.
 */
import { Effect, Exit, Schedule } from "effect"
import type { Core } from "../../node/core.ts"
import { commitOf, isCommitInRanges, NO_HEAD } from "../../protocol/rules/rows.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { SharedResult } from "../../util/concurrency/sharedResult.ts"
import { writeDeletion } from "../store/rowDeletion.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { type DurableNames, STORE_WAIT_MS } from "./durableNames.ts"
import type { EarlyLife } from "./lives.ts"
import { recordOf } from "./nameWriter.ts"

const RETRY_MS = 1000
const MAX_ROUNDS = 4

interface UnstartedLife extends EarlyLife {
  readonly sworm: string
  readonly name: string
  /** The attempt to end the life that is running now. */
  attempt: SharedResult<void, string> | undefined
}

const detailOf = ({ detail }: StoreRequestFailure): string => detail

export class UnstartedLives {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #rows: RowStore | undefined
  readonly #lives = new Map<string, UnstartedLife>()

  constructor(core: Core, durable: DurableNames, rows: RowStore | undefined) {
    this.#core = core
    this.#durable = durable
    this.#rows = rows
  }

  /** Whether no life waits for its end. Otherwise no acquisition stores a life, which bounds their number in an outage. */
  get isEmpty(): boolean {
    return this.#lives.size === 0
  }

  /** Ends a life in the background, with as many attempts as it takes. */
  end(sworm: string, name: string, life: EarlyLife): void {
    this.#lives.set(keyOf(sworm, name), { ...life, sworm, name, attempt: undefined })
    const settle = Effect.suspend(() => this.settle(sworm, name))
    this.#core.parts.fork(Effect.ignore(Effect.retry(settle, Schedule.spaced(RETRY_MS))))
  }

  /** Waits for one attempt to end the unstarted life of a name, if it has one. */
  settle(sworm: string, name: string): Effect.Effect<void, string> {
    const life = this.isEmpty ? undefined : this.#lives.get(keyOf(sworm, name))
    if (life === undefined) return Exit.void
    if (life.attempt !== undefined) return life.attempt.await()
    const attempt = life.attempt = new SharedResult<void, string>()
    const finish = (exit: Exit.Exit<void, string>): void => {
      life.attempt = undefined
      if (Exit.isSuccess(exit)) this.#lives.delete(keyOf(sworm, name))
      attempt.complete(Exit.hasInterrupts(exit) ? Exit.fail("this node is shutting down") : exit)
    }
    this.#core.parts.fork(Effect.ignore(Effect.onExit(this.#erase(life), (exit) => Exit.succeed(finish(exit)))))
    return attempt.await()
  }

  /** Makes a last attempt when the node shuts down, which has interrupted all first `init`s. */
  readonly close: Effect.Effect<void> = Effect.suspend(() =>
    this.isEmpty ? Effect.void : Effect.ignore(Effect.timeout(
      Effect.forEach(this.#lives.values(), (life) => Effect.ignore(this.#erase(life)), { concurrency: "unbounded" }),
      STORE_WAIT_MS
    ))
  )

  readonly #erase = Effect.fnUntraced({ self: this }, function* (
    this: UnstartedLives,
    { claim: { epoch, registrations }, name, row: earlyRow, sworm }: UnstartedLife
  ): Effect.fn.Return<void, string> {
    const [durable, rows, { node: { section }, wallMs }] = [this.#durable, this.#rows!, this.#core.parts]
    for (let rounds = 0; rounds < MAX_ROUNDS; rounds++) {
      const parts = yield* rows.guardAcquisition(sworm, false, durable.find(sworm, name, rows.store.lookUp, true))
      const known = parts.own && durable.access.decode(parts.own)
      const isOurs = known !== "undecodable" && known?.owner === section && known.epoch === epoch &&
        known.claim?.registrations[0] === registrations[0]
      if (known !== undefined && !isOurs) return
      const free = { epoch, holder: section, claim: undefined, ended: [] }
      const record = recordOf({ sworm, name, write: { atMs: wallMs() } }, free, parts.own)
      // A name without a record gets one, so that the store refuses the acquisition if it arrives after all.
      if (known === undefined) {
        if ((yield* durable.access.use("write names", (store) => store.write([record])))[0] === true) return
        continue
      }
      const row = yield* Effect.mapError(rows.read({ sworm, name }, undefined, parts.row), detailOf)
      // The builder of an index may have amended the row, which changes its id, but not its commit.
      if (row !== undefined && !isCommitInRanges([commitOf(earlyRow.head)], row.head)) return
      const base = rows.baseOf({ sworm, name }, row)
      const head = { ...base.head, registrations: NO_HEAD.registrations }
      const end = { epoch, registrations: [] }
      const erased = writeDeletion(this.#core, rows, { sworm, name }, { ...base, head }, end, record)
      if ((yield* Effect.mapError(erased, detailOf)) !== undefined) return
    }
    return yield* Effect.fail(`the record of "${name}" keeps changing`)
  })
}
