/**
 * Redials dead members, frequently at first, so that a cluster heals soon after a short network outage. A member that
 * another node reports as alive is dialled immediately. These dials are in addition to the periodic dials of all
 * addresses.
 */
import { Effect, FiberMap, type Scope, Semaphore } from "effect"
import { Redials } from "../swim/redials.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import type { ResolvedGossipOptions } from "../Options.ts"

/** The maximum number of concurrent dials to unreachable members. */
const MAX_DIALS_TO_UNREACHABLE = 32
/**
 * The maximum number of concurrent dials to dead members that a peer reports as alive. These dials have their own
 * limit, so that they don't queue behind the dials to unreachable members.
 */
const MAX_DIALS_TO_REACHABLE = 16

export interface Redialing {
  /** Starts to redial a member that was declared dead. */
  readonly recordDeath: (id: string) => void
  /** Immediately dials a member that a peer reports as alive. */
  readonly onSeenAlive: (id: string) => void
}

export interface RedialingParts {
  readonly options: ResolvedGossipOptions
  readonly now: () => number
  readonly random: () => number
  readonly members: () => ReadonlyMap<string, MemberRecord>
  /** Returns the time since a member's death. */
  readonly deadMs: (id: string) => number
  readonly isConnected: (id: string) => boolean
  /** Dials an address. The effect succeeds even if the dial fails. */
  readonly dial: (address: string, timeoutMs: number) => Effect.Effect<void>
}

export const make = Effect.fnUntraced(function* (
  { deadMs, dial, isConnected, members, now, options, random }: RedialingParts
): Effect.fn.Return<Redialing, never, Scope.Scope> {
  const runRedialLoop = yield* FiberMap.makeRuntime<never, string>()
  const runImmediateDial = yield* FiberMap.makeRuntime<never, string>()
  const minIntervalMs = options.swim.probeTimeoutMs / 2
  const redials = new Redials(minIntervalMs, options.redialIntervalMs, random)
  const unreachableDialSlots = Semaphore.makeUnsafe(MAX_DIALS_TO_UNREACHABLE)
  const reachableDialSlots = Semaphore.makeUnsafe(MAX_DIALS_TO_REACHABLE)

  const countDead = (): number => {
    let count = 0
    for (const { status } of members().values()) if (status === "dead") count++
    return count
  }

  const dialMember = (id: string, timeoutMs: number): Effect.Effect<void> =>
    Effect.suspend(() => {
      const address = members().get(id)?.address ?? ""
      return address === "" || isConnected(id) ? Effect.void : dial(address, timeoutMs)
    })

  const redial = (id: string): Effect.Effect<void> =>
    Effect.gen(function* () {
      while (true) {
        const next = redials.next(id, deadMs(id), countDead())
        if (next === undefined) return
        yield* Effect.sleep(next.afterMs)
        if (members().get(id)?.status !== "dead") return
        yield* unreachableDialSlots.withPermit(dialMember(id, next.timeoutMs))
      }
    })

  const dialNow = (id: string): void =>
    void runImmediateDial(id, reachableDialSlots.withPermit(dialMember(id, 2 * minIntervalMs)), { onlyIfMissing: true })

  return {
    recordDeath: (id) => {
      redials.recordDeath(id, now())
      runRedialLoop(id, redial(id))
    },
    onSeenAlive: dialNow
  }
})
