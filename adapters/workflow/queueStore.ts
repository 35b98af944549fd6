/**
 * A `PersistedQueueStore` whose items are durable processes (see `queueItem.ts`). A node with workers watches the names
 * of their queue, and requests the ready items, oldest first. A worker renews its lease while it works.
 */
import { Cause, Clock, Duration, Effect, type Exit, Latch, Option, Random, type Scope, Stream } from "effect"
import { PersistedQueue } from "effect/persistence"
import { Node, type Registry, SwormError } from "../../mod.ts"
import { beforeNewStep } from "./compensationGuard.ts"
import { delaySuspension } from "./delaySuspension.ts"
import { hasJobToken } from "./internalsProbes.ts"
import { deferredKey, stepStartKey } from "./journalEntries.ts"
import { orElseIfNotRegistered, type Retrier, type RetryableFailure } from "./retry.ts"
import { BACKLOG_ADVICE, Item, type ItemListed, LEASE_MS, Queues, type QueueSworm } from "./queueItem.ts"
import { DURABLE_QUEUE_PREFIX } from "./runningJobs.ts"
import { currentPass } from "./steps.ts"
import { messageOf, stringify } from "./valueCodecs.ts"
import { annotateWith, warn } from "./warn.ts"

/**
 * The interval at which a node restarts its watch of a queue's items. A restart rediscovers the ready items that a
 * worker has tried to take without success.
 */
const REWATCH_MS = 60_000
/** How long a worker pauses after an item has failed to respond. */
const PAUSE_MS = 100

type QueueStoreService = PersistedQueue.PersistedQueueStore["Service"]
type TakeOptions = Parameters<QueueStoreService["take"]>[0]
type QueuesClient = Effect.Success<typeof Queues>

const prefixOf = (queue: string): string => `${JSON.stringify(queue)}/`

const queueError = (error: RetryableFailure): PersistedQueue.PersistedQueueError =>
  new PersistedQueue.PersistedQueueError({
    message: error instanceof SwormError.TooManyProcesses
      ? `The queues are full: no node has room for another waiting item. ${BACKLOG_ADVICE}`
      : error.message
  })

/** The items of a queue that are ready, as far as this node knows. */
class ReadyItems {
  readonly #names = new Set<string>()
  readonly #hasItems = Latch.makeUnsafe(false)

  applyEvent(event: Registry.WatchEvent<ItemListed | undefined>): void {
    if (event._tag === "Unregistered") return void this.#names.delete(event.before.ref.name)
    const entries = event._tag === "Present" ? event.entries : [event.entry]
    for (
      const { metadata, ref } of entries.toSorted((a, b) => (a.metadata?.sinceMs ?? 0) - (b.metadata?.sinceMs ?? 0))
    ) {
      if (metadata?.status === "Ready") this.add(ref.name)
      else this.#names.delete(ref.name)
    }
  }

  add(name: string): void {
    this.#names.add(name)
    this.#hasItems.openUnsafe()
  }

  readonly next: Effect.Effect<string> = Effect.suspend(() => {
    const [name] = this.#names
    if (name !== undefined) return Effect.as(Effect.succeed(this.#names.delete(name)), name)
    this.#hasItems.closeUnsafe()
    return Effect.andThen(this.#hasItems.await, this.next)
  })
}

/**
 * Decides whether a queue item is done, released, retried or failed permanently, after its worker has finished with
 * `exit`.
 */
const settlementOf = Effect.fnUntraced(
  function* (name: string, exit: Exit.Exit<unknown, unknown>, attempts: number, options: TakeOptions) {
    if (exit._tag === "Success") return { as: "Done", delayMs: 0 } as const
    if (Cause.hasInterruptsOnly(exit.cause)) return { as: "Released", delayMs: 0 } as const
    const isUnreadable = PersistedQueue.isDeadLetterCause(exit.cause)
    // An item that this worker can't decode fails permanently, unless it is a workflow's job. A job is retried, since a
    // worker of another release may be able to decode it during a deploy.
    const isLastAttempt = (isUnreadable && !options.name.startsWith(DURABLE_QUEUE_PREFIX)) ||
      attempts >= options.maxAttempts
    const delayMs = isLastAttempt ? Infinity : Duration.toMillis(yield* options.retryDelay(attempts))
    const why = isUnreadable ? "it doesn't fit the schema of this worker" : messageOf(Cause.squash(exit.cause))
    if (delayMs === Infinity) yield* warn(`The item ${name} of a queue is given up in attempt ${attempts}: ${why}`)
    else if (isUnreadable && attempts === 1) yield* warn(`The item ${name} of a queue is tried again later: ${why}`)
    return delayMs === Infinity ? { as: "Failed", delayMs: 0 } as const : { as: "Retried", delayMs } as const
  }
)

/**
 * Sends `cast` if `call` is rejected, since an overloaded node rejects calls but accepts casts. Otherwise, the lease of
 * a live worker would expire, and its job would run again.
 */
const castIfOverloaded = <A, E>(
  call: Effect.Effect<A, E>,
  cast: Effect.Effect<unknown, unknown>
): Effect.Effect<A, E> =>
  Effect.tapError(
    call,
    (error) => error instanceof SwormError.CallError && error.code === "Overloaded" ? Effect.ignore(cast) : Effect.void
  )

const makeTake = (
  queues: QueuesClient,
  retrier: Retrier,
  scope: Scope.Scope,
  node: string | undefined
): QueueStoreService["take"] => {
  const readyByQueue = new Map<string, ReadyItems>()
  const readyItemsOf = (queue: string): Effect.Effect<ReadyItems> =>
    Effect.suspend(() => {
      const existing = readyByQueue.get(queue)
      if (existing !== undefined) return Effect.succeed(existing)
      const readyItems = new ReadyItems()
      readyByQueue.set(queue, readyItems)
      const watch = Stream.runForEach(queues.watch({ prefix: prefixOf(queue) }), (event) =>
        Effect.sync(() => readyItems.applyEvent(event)))
      const watchForever = Effect.forever(Effect.timeoutOption(watch, REWATCH_MS))
      return Effect.as(Effect.forkIn(Effect.interruptible(watchForever), scope), readyItems)
    })
  return (options) =>
    Effect.uninterruptibleMask(Effect.fnUntraced(function* (restore) {
      const readyItems = yield* readyItemsOf(options.name)
      const token = `${yield* Clock.currentTimeMillis}/${yield* Random.nextInt}/${yield* Random.nextInt}`
      while (true) {
        const name = yield* restore(readyItems.next)
        const item = queues.client(Item, name)
        const takeResult = yield* Effect.option(
          orElseIfNotRegistered(item.Take({ token, maxAttempts: options.maxAttempts }), null)
        )
        if (takeResult._tag === "None") {
          // The item is put back for a retry, because `Take` may have succeeded and only its response been lost. A
          // retry with the same token then gets the item.
          readyItems.add(name)
          yield* restore(Effect.sleep(PAUSE_MS))
        }
        if (takeResult._tag === "None" || takeResult.value === null) continue
        const { attempts, element } = takeResult.value
        const subject = { sworm: Queues.key, name, node }
        yield* Effect.addFinalizer((exit) =>
          Effect.flatMap(annotateWith(subject, settlementOf(name, exit, attempts, options)), (settlement) => {
            const payload = { token, ...settlement }
            const settle = retrier.retry(
              () => `item "${name}"`,
              orElseIfNotRegistered(
                castIfOverloaded(item.Settle(payload), queues.cast(Item, name, "Settle", payload)),
                undefined
              )
            )
            // After `LEASE_MS`, the lease has expired and the item is ready again, so further retries are pointless.
            return Effect.ignoreCause(Effect.timeout(Effect.interruptible(settle), LEASE_MS))
          })
        )
        const renewal = castIfOverloaded(item.Renew({ token }), queues.cast(Item, name, "Renew", { token }))
        const renew = Effect.forever(Effect.delay(Effect.ignore(renewal), LEASE_MS / 3))
        yield* Effect.forkScoped(Effect.interruptible(renew))
        return { id: name.slice(prefixOf(options.name).length), attempts, element: JSON.parse(element) as unknown }
      }
    }))
}

/** Returns why the job with this name will never be done, or `undefined` if it can still be done. */
const findLossReason = (queues: QueuesClient, name: string): Effect.Effect<string | undefined, RetryableFailure> =>
  Effect.map(Stream.runHead(queues.list({ prefix: name })), (found) => {
    const status = Option.isSome(found) && found.value.name === name ? found.value.metadata?.status : "Done"
    if (status !== "Failed" && status !== "Done") return undefined
    return `its job ${name} was ${status === "Failed" ? "given up" : "removed"}. A resume offers it again`
  })

const jobKey = (queue: string, id: string): string => deferredKey(`${queue}/${id}`)

const makeOffer = (queues: QueuesClient, retrier: Retrier): QueueStoreService["offer"] =>
  Effect.fnUntraced(function* ({ deduplicate, delay, element: value, id, name }) {
    const pass = yield* currentPass
    const isJob = pass !== undefined && name.startsWith(DURABLE_QUEUE_PREFIX) &&
      (yield* hasJobToken(value, `${name}/${id}`))
    const key = jobKey(name, id)
    // A job is not offered if its result is already in the journal. Nor is a job offered after an interrupt, since a
    // worker would start the job after the compensations. The interrupt then takes effect when the workflow waits for
    // the job.
    if (isJob && (pass.isStopping || pass.journal.get(key) !== undefined)) return
    const element = yield* Effect.catch(stringify(value), (why) => {
      const message = `an item of the queue "${name}" ${why}`
      return pass?.stopAsStuck(message) ?? Effect.fail(queueError({ message }))
    })
    // A job may replace a finished item with the same id. The journal prevents an execution from offering a job twice,
    // so the finished item belongs to an earlier execution with the same key.
    const isRenewable = isJob || deduplicate === "untilExecuted"
    const item = prefixOf(name) + id
    const offer = Effect.mapError(
      Effect.suspend(() =>
        queues.ensure(Item, item, {}).Offer({ element, delayMs: Duration.toMillis(delay ?? 0), isRenewable })
      ),
      queueError
    )
    if (!isJob) return yield* delaySuspension(pass?.branches.step(offer) ?? offer)
    const { branches, journal, sources } = pass
    const retry = <A>(call: Effect.Effect<A, RetryableFailure>) => retrier.retry(() => `job ${item}`, call)
    // The offer is retried here until it succeeds. If Effect retried the offer, the workflow could suspend during
    // Effect's pause between attempts, and the job would not have been queued.
    const begin = Effect.andThen(
      beforeNewStep(pass),
      retry(Effect.suspend(() => pass.isStopping ? Effect.void : offer))
    )
    const wasOffered = journal.get(stepStartKey(key)) !== undefined
    sources.set(key, {
      begin,
      findLossReason: retry(findLossReason(queues, item)),
      checkedAtPokeCount: wasOffered ? -1 : journal.state.pokes
    })
    if (!wasOffered) {
      yield* delaySuspension(branches.step(Effect.andThen(begin, journal.record(stepStartKey(key), "null"))))
    }
  })

const makeCleanup = (queues: QueuesClient): QueueStoreService["cleanup"] =>
  Effect.fnUntraced(function* ({ failedTimeToLive, timeToLive }) {
    const nowMs = yield* Clock.currentTimeMillis
    const isPastRetention = ({ sinceMs, status }: ItemListed): boolean => {
      const retention = status === "Done" ? timeToLive : status === "Failed" ? failedTimeToLive : undefined
      return retention !== undefined && sinceMs <= nowMs - Duration.toMillis(retention)
    }
    yield* queues.list({ where: ({ metadata }) => metadata !== undefined && isPastRetention(metadata) }).pipe(
      Stream.mapEffect(
        ({ metadata, name }) =>
          orElseIfNotRegistered(queues.client(Item, name).Forget({ round: metadata!.round }), undefined),
        { concurrency: 16 }
      ),
      Stream.runDrain,
      Effect.mapError(queueError)
    )
  })

export const makeQueueStore = Effect.fnUntraced(function* (
  retrier: Retrier
): Effect.fn.Return<QueueStoreService, never, QueueSworm | Scope.Scope> {
  const queues = yield* Queues
  const node = Option.getOrUndefined(yield* Effect.serviceOption(Node.Node))?.id
  const offer = makeOffer(queues, retrier)
  return {
    offer: (item) =>
      Effect.flatMap(
        currentPass,
        (pass) =>
          pass !== undefined && item.name.startsWith(DURABLE_QUEUE_PREFIX)
            ? pass.timeouts.step(stepStartKey(jobKey(item.name, item.id)), offer(item))
            : offer(item)
      ),
    take: makeTake(queues, retrier, yield* Effect.scope, node),
    cleanup: makeCleanup(queues)
  }
})
