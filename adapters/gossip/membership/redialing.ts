/**
 * Redials dead members, often at first, so that a cluster heals soon after a short network cut. A member that another
 * node sees alive is dialled at once. Runs beside the periodic dials of all addresses.
 */
import { Effect, FiberMap, type Scope, Semaphore } from "effect"
import { Redials } from "../swim/redials.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import type { ResolvedGossipOptions } from "../Options.ts"

/** Limits for concurrent dials: to members that no peer reaches, and to those that a peer reaches. */
const MAX_UNREACHABLE = 32
const MAX_REACHABLE = 16

export interface Redialing {
  /** A member was declared dead: starts to redial it. */
  readonly died: (id: string) => void
  /** A peer sees this member alive: dials it at once. */
  readonly seenAlive: (id: string) => void
}

export interface RedialingParts {
  readonly options: ResolvedGossipOptions
  readonly now: () => number
  readonly random: () => number
  readonly members: () => ReadonlyMap<string, MemberRecord>
  /** Time since a member's death. */
  readonly deadMs: (id: string) => number
  readonly isConnected: (id: string) => boolean
  /** Dials an address; completes on failure, too. */
  readonly dial: (address: string, limitMs: number) => Effect.Effect<void>
}

export const make = Effect.fnUntraced(function* (
  { deadMs, dial, isConnected, members, now, options, random }: RedialingParts
): Effect.fn.Return<Redialing, never, Scope.Scope> {
  const redialling = yield* FiberMap.makeRuntime<never, string>()
  const reaching = yield* FiberMap.makeRuntime<never, string>()
  const minMs = options.swim.probeTimeoutMs / 2
  const redials = new Redials(minMs, options.redialIntervalMs, random)
  const unreachable = Semaphore.makeUnsafe(MAX_UNREACHABLE)
  const reachable = Semaphore.makeUnsafe(MAX_REACHABLE)

  const dead = (): number => {
    let count = 0
    for (const { status } of members().values()) if (status === "dead") count++
    return count
  }

  const dialOne = (id: string, limitMs: number): Effect.Effect<void> =>
    Effect.suspend(() => {
      const address = members().get(id)?.address ?? ""
      return address === "" || isConnected(id) ? Effect.void : dial(address, limitMs)
    })

  const redial = (id: string): Effect.Effect<void> =>
    Effect.gen(function* () {
      while (true) {
        const next = redials.next(id, deadMs(id), dead())
        if (next === undefined) return
        yield* Effect.sleep(next.afterMs)
        if (members().get(id)?.status !== "dead") return
        yield* unreachable.withPermit(dialOne(id, next.limitMs))
      }
    })

  const dialNow = (id: string): void =>
    void reaching(id, reachable.withPermit(dialOne(id, 2 * minMs)), { onlyIfMissing: true })

  return {
    died: (id) => {
      redials.died(id, now())
      redialling(id, redial(id))
    },
    seenAlive: dialNow
  }
})
