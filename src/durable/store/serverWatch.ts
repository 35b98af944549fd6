/**
 * Notices that another server has taken over the store, as in a failover, and may therefore lack acknowledged commits.
 *
 * The new server's data is consistent: it has both halves of a send, or only the first, or neither. The instances in
 * memory may know more, and would tear sends apart if they mixed that knowledge into it. In a cluster with sends, each
 * instance is therefore _bound_ to the server on which it has last committed:
 *
 * - The store rejects a commit that is bound to another server. `commit/lostWrites.ts` then decides whether the instance
 *   is bound to the new server, or restarts from its row.
 * - An instance that is bound to an earlier server shows no state and delivers no send.
 * - Instances that are bound to different servers exchange no deliveries, receipts or queries.
 * - A deletion that the new server lacks is taken back (`names/lostDeletions.ts`).
 * - A read waits until this node has recently learnt the server, also during an outage, which may be a failover.
 */
import { Deferred, Effect, Exit, Schedule } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { Signal } from "../../util/concurrency/signal.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { StoreRequestFailure, StoreRequests } from "./storeRequests.ts"

/** A read trusts a check that has begun this recently. No standby is promoted so soon after its primary has responded. */
const FRESH_MS = 100
/** The interval of the checks for processes that nobody reads. */
const POLL_MS = 1000
const RETRY_SCHEDULE = Schedule.spaced(100)

export class ServerWatch {
  /** Emitted when another server has taken over. */
  readonly changed: Signal = new Signal()
  readonly #core: Core
  readonly #requests: StoreRequests
  readonly #store: SnapshotStore
  /** Whether any host has had sends. It is never cleared, since stored sends outlive the hosts that have made them. */
  #hasSends = false
  #server: number | undefined
  #runningCheck: Deferred.Deferred<number, StoreRequestFailure> | undefined
  /** The check for which reads wait, with its retries. */
  #awaitedCheck: Deferred.Deferred<void> | undefined
  /** When the last successful check has begun. */
  #checkedMs = -Infinity
  readonly #poll = polling(
    POLL_MS,
    () => this.#hasInstances || this.#core.names.tombs.size > 0,
    () => Effect.ignore(this.#sharedCheck())
  )

  constructor(core: Core, requests: StoreRequests, store: SnapshotStore) {
    this.#core = core
    this.#requests = requests
    this.#store = store
    const { changed, directory } = core.parts
    changed.listen(() => this.#hasSends || (directory.hasHostWithSends && this.noteSends()))
  }

  /** Whether the cluster has sends, so that lost writes must not be repaired from memory. */
  get hasSends(): boolean {
    return this.#hasSends
  }

  /** Whether instances are bound to a server. A store that can't fail over has none. */
  get binds(): boolean {
    return this.#hasSends && this.#store.server !== undefined
  }

  noteSends(): void {
    if (this.#hasSends) return
    this.#hasSends = true
    if (this.binds) this.#core.parts.fork(Effect.ignore(this.#sharedCheck()))
  }

  get #hasInstances(): boolean {
    const { processes } = this.#core.parts
    return [...processes.sworms()].some(({ durable, id }) =>
      durable === true && Iterator.from(processes.of(id)).some(() => true)
    )
  }

  /** Returns the server to which an instance is bound. A new instance is bound to the last known server, if there is one. */
  serverOf({ snapshots }: LocalProcess): number | undefined {
    if (!this.binds) return undefined
    this.#poll(this.#core.parts.fork)
    return snapshots!.row!.server ??= this.#server
  }

  /** Whether an instance is bound to the last known server. */
  isCurrent(process: LocalProcess): boolean {
    return !this.binds || this.serverOf(process) === this.#server
  }

  /** Returns an effect that waits for a successful check of the server, or `undefined` if a read needs none. */
  awaitCheck(): Effect.Effect<void> | undefined {
    if (!this.binds || this.#core.parts.nowMs() - this.#checkedMs < FRESH_MS) return undefined
    if (this.#awaitedCheck === undefined) {
      const awaited = this.#awaitedCheck = Deferred.makeUnsafe()
      const check = Effect.retry(Effect.suspend(() => this.#sharedCheck()), RETRY_SCHEDULE)
      this.#core.parts.fork(Effect.map(Effect.orDie(check), () => {
        this.#awaitedCheck = undefined
        Deferred.doneUnsafe(awaited, Effect.void)
      }))
    }
    return this.#awaitedCheck && Deferred.await(this.#awaitedCheck)
  }

  /** Returns the store's server, from a request that begins after this call. */
  readonly current: Effect.Effect<number, StoreRequestFailure> = Effect.suspend(() =>
    this.#runningCheck === undefined
      ? this.#sharedCheck()
      : Effect.andThen(Effect.ignore(Deferred.await(this.#runningCheck)), () => this.#sharedCheck())
  )

  #sharedCheck(): Effect.Effect<number, StoreRequestFailure> {
    if (this.#runningCheck !== undefined) return Deferred.await(this.#runningCheck)
    const { fork, nowMs } = this.#core.parts
    const check = this.#runningCheck = Deferred.makeUnsafe()
    const beganMs = nowMs()
    const finish = (exit: Exit.Exit<number, StoreRequestFailure>): void => {
      this.#runningCheck = undefined
      if (Exit.isSuccess(exit)) {
        this.#checkedMs = beganMs
        this.#observe(exit.value)
      }
      Deferred.doneUnsafe(check, exit)
    }
    const request = this.#requests.run("name its server", (store) => store.server!())
    fork(Effect.ignore(Effect.onExit(request, (exit) => Effect.sync(() => finish(exit)))))
    return Deferred.await(check)
  }

  /** After a change of the server, each instance commits once, which either binds it to the new server or restarts it. */
  #observe(server: number): void {
    const previous = this.#server
    if (server === previous) return
    this.#server = server
    for (const { snapshots } of this.#core.parts.processes.all()) {
      if (snapshots?.row === undefined || (snapshots.row.server ??= previous ?? server) === server) continue
      snapshots.expire()
      snapshots.schedule(0)
    }
    if (previous !== undefined) this.changed.emit()
  }
}
